#include "programs/dashboard/slots/slot_transfer.h"

#include <algorithm>

#include "base/check.h"
#include "base/number.h"
#include "base/overloaded.h"
#include "client/slot_leases.h"

namespace banyan::dashboard::slots {

const char* SlotTransfer::state() const {
  constexpr const char* kEnds[] = {"", "success", "failed", "cancelled"};
  constexpr const char* kStages[] = {"waiting",      "clearing",     "clearing",    "copying",
                                     "following",    "following",    "following",   "handing-over",
                                     "handing-over", "handing-over", "handing-over"};
  return end_ != End::none ? kEnds[static_cast<int>(end_)] : kStages[static_cast<int>(stage_)];
}

void SlotTransfer::publish(Stage stage, MapChange change, Actions& out) {
  stage_ = stage;
  version_ = 0;
  is_asking_ = false;
  out.push_back(Publish{change});
}

void SlotTransfer::on(const Event& event, Instant now, Actions& out) {
  if (stage_ == Stage::resting || end_ != End::none) return;
  std::visit(overloaded{
                 [&](const Arrived&) {
                   CHECK(stage_ == Stage::clearing);
                   end_ = End::success;
                   out.push_back(Stop{});
                 },
                 [&](const Cleared&) {
                   CHECK(stage_ == Stage::clearing);
                   waiting_since_.reset();
                   publish(Stage::marking, MapChange::begin, out);
                 },
                 [&](const Copied&) {
                   if (stage_ == Stage::copying) {
                     stage_ = Stage::securing;
                     message_ = "waiting for the replicas and the files of the target";
                     out.push_back(Secure{});
                   }
                   if (stage_ != Stage::following) return;
                   hurried_at_ = now;
                   publish(Stage::hurrying, MapChange::hurry, out);
                 },
                 [&](const Secured&) {
                   CHECK(stage_ == Stage::securing);
                   stage_ = Stage::following;
                   message_.clear();
                 },
                 [&](const Published& e) {
                   DCHECK(stage_ == Stage::marking || stage_ == Stage::hurrying ||
                          stage_ == Stage::closing || stage_ == Stage::switching);
                   DCHECK(version_ == 0);
                   if (stage_ == Stage::marking) {
                     stage_ = Stage::copying;
                     out.push_back(Copy{});
                   } else if (stage_ == Stage::switching) {
                     pause_ = now - closed_at_;
                     end_ = End::success;
                     message_.clear();
                     out.push_back(Stop{});
                   }
                   version_ = e.version;
                 },
                 [&](const Clients& e) { on_clients(e, now, out); },
                 [&](const Drained&) {
                   CHECK(stage_ == Stage::draining);
                   stage_ = Stage::confirming;
                   out.push_back(Confirm{});
                 },
                 [&](const Confirmed&) {
                   CHECK(stage_ == Stage::confirming);
                   publish(Stage::switching, MapChange::move, out);
                 },
                 [&](const Failed& e) { fail(e, now, out); },
             },
             event);
}

void SlotTransfer::on_clients(const Clients& event, Instant now, Actions& out) {
  // What clients reported before the current map was published says nothing about that map.
  CHECK(is_asking_ && (stage_ == Stage::hurrying || stage_ == Stage::closing));
  is_asking_ = false;
  bool have_all = true;
  for (const auto& [name, text] : event.reported) {
    ClientReport& reported = clients_[name];
    if (reported.text != text) reported = {.text = text, .since = now};
    const auto followed = parse_unsigned(Bytes(text).substr(0, text.find(' ')));
    const bool is_silent = now - reported.since >= client::SlotLeases::kFollowerTimeout;
    have_all = have_all && (is_silent || followed.value_or(0) >= version_);
  }
  if (!have_all || version_ == 0) return;
  if (stage_ == Stage::hurrying) {
    closed_at_ = now;
    unblocks_at_ = now + kUnblockPause / 5;
    publish(Stage::closing, MapChange::close, out);
  } else if (stage_ == Stage::closing) {
    stage_ = Stage::draining;
    out.push_back(Mark{});
  }
}

void SlotTransfer::tick(Instant now, Actions& out) {
  if (end_ != End::none) return;
  if (stage_ == Stage::resting) {
    if (next_at_ == Instant{}) next_at_ = message_.empty() ? now : now + kRetryPause;
    if (now < next_at_) return;
    stage_ = Stage::clearing;
    out.push_back(Clear{});
    return;
  }
  const bool is_closed = stage_ >= Stage::closing && stage_ < Stage::switching;
  if ((is_closed && now - closed_at_ >= kPauseMax) ||
      (stage_ == Stage::hurrying && now - hurried_at_ >= kHurryMax))
    return fail({.why = describe_delay()}, now, out);
  if ((stage_ != Stage::hurrying && stage_ != Stage::closing) || version_ == 0 || is_asking_)
    return;
  is_asking_ = true;
  const bool unblocks = stage_ == Stage::closing && now >= unblocks_at_;
  if (unblocks) unblocks_at_ = now + kUnblockPause;
  out.push_back(AskClients{unblocks});
}

void SlotTransfer::cancel(Actions& out) {
  if (end_ != End::none || stage_ == Stage::switching) return;
  end_ = End::cancelled;
  message_ = "cancelled";
  out.push_back(Stop{});
}

std::string SlotTransfer::describe_delay() const {
  if (stage_ == Stage::draining) return "the last writes took too long to reach the target";
  if (stage_ == Stage::confirming) return "the replicas of the target took too long to catch up";
  if (version_ == 0) return "the store or the servers took too long to record the map";
  return stage_ == Stage::hurrying ? "a proxy did not pick up the new slot map in time"
                                   : "a proxy took too long to stop using the slots";
}

void SlotTransfer::fail(const Failed& event, Instant now, Actions& out) {
  message_ = event.why;
  stage_ = Stage::resting;
  is_asking_ = false;
  next_at_ = {};
  if (!event.is_waiting) ++tries_;
  if (event.is_waiting && !waiting_since_) waiting_since_ = now;
  const bool has_waited_in_vain = event.is_waiting && now - *waiting_since_ >= kWaitMax;
  if (has_waited_in_vain) message_ += " after " + std::to_string(kWaitMax / 1s) + " seconds";
  if (event.is_final || tries_ >= kTriesMax || has_waited_in_vain) end_ = End::failed;
  out.push_back(Stop{});
}

}  // namespace banyan::dashboard::slots
