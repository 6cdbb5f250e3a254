#include "changes/target_search.h"

#include <fmt/core.h>

#include <algorithm>

namespace banyan::changes {
namespace {

constexpr Duration kRoomPause = 10ms;

}  // namespace

void TargetSearch::find_keys(Part part, bool is_forced, std::function<void(Part)> if_shared) {
  if (is_forced) return add({.part = std::move(part)});
  find_others([this, part = std::move(part), if_shared = std::move(if_shared)](bool is_alone) {
    is_alone ? add({.part = part}) : if_shared(part);
  });
}

void TargetSearch::find_strays(Part part) {
  owner_.strays().begin_search();
  add({.part = std::move(part), .is_for_strays = true});
}

void TargetSearch::find_others(std::function<void(bool is_alone)> done) {
  add({.on_others = std::move(done)});
}

void TargetSearch::add(Job job) {
  jobs_.push_back(std::move(job));
  if (!walk_) go_on();
}

void TargetSearch::cancel() {
  loop_.cancel(timer_);
  line_.cancel();
  jobs_.clear();
  walk_.reset();
}

void TargetSearch::go_on() {
  const bool looks_for_others = jobs_.front().on_others != nullptr;
  if (!walk_)
    walk_.emplace(own_key_.database, looks_for_others ? fmt::format("{}*", kProgressPrefix) : "");
  if (!looks_for_others && !owner_.takes_more_keys()) {
    timer_ = loop_.call_after(kRoomPause, [this] { go_on(); });
    return;
  }
  line_.ask({.is_readonly = true}, walk_->questions(),
            [this](Result<Replies> replies) { take(std::move(replies)); });
  router_.flush();
}

void TargetSearch::take(Result<Replies> replies) {
  const Job& job = jobs_.front();
  const bool is_refused = replies && std::ranges::any_of(*replies, is_forbidden);
  const auto keys = replies ? walk_->take(*replies) : std::unexpected(replies.error());
  if (!keys && is_refused) {
    if (job.is_for_strays)
      owner_.on_difference(
          "if the source creates a key that only the target has now, the two may differ: " +
          keys.error().describe());
    else if (!job.on_others)
      owner_.on_difference("the target may keep keys that the source has deleted: " +
                           keys.error().describe());
    return end(true);
  }
  if (!keys) {
    owner_.on_trouble(Error(keys.error()).in("cannot list the keys of the target"));
    walk_.emplace(own_key_.database, job.on_others ? fmt::format("{}*", kProgressPrefix) : "");
    timer_ = loop_.call_after(kRetryPause, [this] { go_on(); });
    return;
  }
  for (const Key& key : *keys) {
    if (!job.on_others && job.part.has(view_of(key)))
      job.is_for_strays ? owner_.on_listed(view_of(key)) : owner_.on_unsure(view_of(key));
    if (!job.on_others || key == own_key_) continue;
    owner_.on_notice(
        fmt::format("no keys are removed from the target, because another relay writes to it; "
                    "delete its key {} if that relay is gone",
                    resp::quoted(key.key)));
    return end(false);
  }
  const bool gives_up = job.is_for_strays && owner_.strays().is_full();
  if (gives_up)
    owner_.on_difference(fmt::format(
        "the target has more than {} keys that the source lacks; if the source creates one of the "
        "others, the two may differ",
        StrayKeys::kMax));
  walk_->is_over() || gives_up ? end(true) : go_on();
}

void TargetSearch::end(bool is_alone) {
  const Job job = std::move(jobs_.front());
  jobs_.pop_front();
  walk_.reset();
  if (job.is_for_strays) owner_.strays().end_search();
  if (job.on_others) job.on_others(is_alone);
  if (!walk_ && !jobs_.empty()) go_on();
}

}  // namespace banyan::changes
