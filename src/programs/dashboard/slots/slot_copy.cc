#include "programs/dashboard/slots/slot_copy.h"

#include <algorithm>
#include <limits>

#include "changes/redis_output.h"
#include "operations/slot_ranges.h"
#include "programs/dashboard/core/operations.h"
#include "resp/info_text.h"
#include "topology/slot_map.h"

namespace banyan::dashboard::slots {
namespace {

// Buffered writes go to the target in one transaction, during which the target serves no clients,
// so the buffer is small.
constexpr std::size_t kHeldMax = 128UL * 1024, kNearBytes = 64UL * 1024, kNearKeys = 250;
constexpr Duration kTick = 100ms, kServerTimeout = 10s;
constexpr Duration kChaseMax = 120s;  // how long the lag may fail to shrink
// These only end a wait that a target which still answers would keep up for ever.
constexpr Duration kSecuringMax = 120s, kSavingMax = std::chrono::hours(1);
constexpr int kFailedSnapshotsMax = 3;

}  // namespace

SlotCopy::SlotCopy(Env& env, Route route, Listener listener)
    : loop_(env.main_loop()),
      route_(std::move(route)),
      listener_(std::move(listener)),
      copier_(
          loop_, copy_settings(),
          [&](changes::OutputOwner& owner) {
            return std::make_unique<changes::RedisOutput>(
                env, owner,
                changes::RedisOutput::Settings{
                    .target = {.origins = {{.servers = {route_.target}}}, .login = route_.login},
                    .name = std::string(kCopyKey.substr(changes::kProgressPrefix.size())),
                    .permit = route_.permit,
                    .yields = true});
          },
          {.on_ready =
               [this] {
                 copier_.begin({});
                 copier_.follow("", route_.source);
               },
           .on_difference = [this](const std::string& why) { listener_.on_failed(why, true); },
           .on_fatal_error = [this](const std::string& why) { fail(why); },
           .on_step = [this] { on_step(); }}),
      source_line_(loop_, route_.login, kServerTimeout),
      target_line_(loop_, route_.login, kServerTimeout),
      custody_line_(loop_, route_.login, kSecuringMax + kSavingMax),
      walk_(route_.login.database),
      in_touch_at_(loop_.now()) {
  check_target([this] {
    copier_.start();
    tick();
  });
}

changes::CopySettings SlotCopy::copy_settings() const {
  const auto is_moved = [this](Bytes key) {
    return !is_own_key(key) &&
           route_.slots[topology::slot_of(key, static_cast<std::uint32_t>(route_.slots.size()))];
  };
  return {.login = route_.login,
          .filter = {.databases = {0}, .test = is_moved},
          .held_max = kHeldMax,
          .measures_lag = true,
          .compares_changes = true,
          .shares_target = true};
}

bool SlotCopy::is_near() const {
  return last_batch_of_keys_ && copier_.delivered_batches() >= *last_batch_of_keys_ &&
         has_little_left();
}

bool SlotCopy::has_little_left() const {
  if (!walk_.is_over() || copier_.backlog() > kNearKeys) return false;
  const changes::Follower& follower = copier_.shards().front().follower();
  const auto waiting = static_cast<std::size_t>(follower.received() - follower.offset());
  return follower.is_streaming() && copier_.held() + waiting < kNearBytes;
}

// The questions are about the last write of their own connection, which therefore makes one.
void SlotCopy::secure() {
  changes::Questions questions;
  questions.add({"EVAL", topology::SlotMap::kSetField, "1", topology::SlotMap::kKey, "mark", "0"})
      .add({"BANYAN.CUSTODY", "SECURED", std::to_string(kSecuringMax / 1ms)})
      .add({"BANYAN.CUSTODY", "SAVED", std::to_string(kSavingMax / 1ms)});
  custody_line_.ask(route_.target, std::move(questions),
                    [this](const Result<changes::Replies>& replies) {
                      if (!replies) return fail(replies.error().describe());
                      for (const resp::Value& reply : *replies)
                        if (reply.is_error() && !offers_no_custody(reply))
                          return listener_.on_failed(route_.target.to_string() + ": " + reply.text,
                                                     reply.text.starts_with("TRYAGAIN"));
                      listener_.on_secured();
                    });
}

void SlotCopy::drain() {
  copier_.drain([this] {
    is_drained_ = true;
    target_line_.cancel();
    check_target([this] { listener_.on_drained(); });
  });
}

void SlotCopy::on_step() {
  if (copier_.shards().empty()) return;
  const changes::Shard::Counters& counters = copier_.counters();
  is_whole_ = is_whole_ || copier_.shards().front().follower().position();
  if (snapshots_ == 0 && (is_whole_ || counters.snapshot_keys > 0)) snapshots_ = counters.snapshots;
  // If a second snapshot began, the keys of the first would remain at the target, including keys
  // that the source no longer has.
  if (snapshots_ != 0 && counters.snapshots != snapshots_)
    return fail("the source interrupted the copy");
  if (!last_batch_of_keys_ && has_little_left()) last_batch_of_keys_ = copier_.batches();
  if (is_whole_ && !walk_.is_over() && !source_line_.is_busy() && copier_.takes_more_keys()) walk();
}

void SlotCopy::walk() {
  source_line_.ask(route_.source, walk_.questions(), [this](Result<changes::Replies> replies) {
    const auto keys = replies ? walk_.take(*replies) : std::unexpected(replies.error());
    if (!keys) return fail("cannot list the keys of the source: " + keys.error().describe());
    for (const changes::Key& key : *keys) copier_.compare(view_of(key));
    on_step();
  });
}

void SlotCopy::tick() {
  if (is_drained_) return;
  timer_ = loop_.call_after(kTick, [this] { tick(); });
  if (!copier_.target_trouble().empty()) return fail(copier_.target_trouble());
  if (!copier_.shards().empty()) check_source();
  if (!target_line_.is_busy()) check_target([] {});
}

void SlotCopy::check_source() {
  const changes::Shard& shard = copier_.shards().front();
  const changes::Follower& follower = shard.follower();
  const std::string trouble = shard.trouble();
  if (follower.failed_snapshots() >= kFailedSnapshotsMax)
    return listener_.on_failed("the source cannot deliver a snapshot: " + trouble, true);
  const std::int64_t behind = shard.lag().bytes() + static_cast<std::int64_t>(copier_.backlog());
  if (!walk_.is_over() || is_near() || behind < least_behind_) {
    least_behind_ =
        walk_.is_over() && !is_near() ? behind : std::numeric_limits<std::int64_t>::max();
    nearer_at_ = loop_.now();
  }
  if (loop_.now() - nearer_at_ > kChaseMax)
    return listener_.on_failed("the source receives writes faster than they can be copied", true);
  if (trouble.empty() || follower.is_awaiting_snapshot()) in_touch_at_ = loop_.now();
  if (loop_.now() - in_touch_at_ > kServerTimeout)
    fail("cannot replicate from the source: " + trouble);
}

void SlotCopy::check_target(Task next) {
  target_line_.ask(route_.target, changes::Questions().add({"INFO", "stats"}),
                   [this, next = std::move(next)](const Result<changes::Replies>& replies) mutable {
                     if (!replies) return fail(replies.error().describe());
                     const std::string target = route_.target.to_string();
                     const resp::Value& info = replies->front();
                     if (info.is_error()) return fail(target + ": " + info.text);
                     const Bytes evicted = resp::info_field(info.text, "evicted_keys");
                     if (!evicted_) evicted_ = evicted;
                     if (evicted != *evicted_)
                       return fail(target + " is evicting keys and needs more memory");
                     next();
                   });
}

}  // namespace banyan::dashboard::slots
