#include "programs/dashboard/slots/slot_transfer.h"

#include <algorithm>

#include "base/check.h"
#include "base/number.h"
#include "base/overloaded.h"
#include "client/slot_leases.h"

namespace banyan::dashboard::slots {

const char* SlotTransfer::state() const {
  constexpr const char* kEnds[] = {"", "success", "failed", "cancelled"};
  constexpr const char* kStages[] = {"waiting",      "clearing",     "clearing",
                                     "copying",      "following",    "handing-over",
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
                   publish(Stage::marking, MapChange::begin, out);
                 },
                 [&](const Copied&) {
                   if (stage_ == Stage::copying) publish(Stage::hurrying, MapChange::hurry, out);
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
                 [&](const Failed& e) { fail(e, out); },
             },
             event);
}

void SlotTransfer::on_clients(const Clients& event, Instant now, Actions& out) {
  // What clients told before the present map was published says nothing about that map.
  CHECK(is_asking_ && (stage_ == Stage::hurrying || stage_ == Stage::closing));
  is_asking_ = false;
  bool have_all = true;
  for (const auto& [name, text] : event.told) {
    Told& told = clients_[name];
    if (told.text != text) told = {.text = text, .since = now};
    const auto followed = parse_unsigned(Bytes(text).substr(0, text.find(' ')));
    const bool is_silent = now - told.since >= client::SlotLeases::kPatience;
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
  if (is_closed && now - closed_at_ >= kPauseMax)
    return fail({.why = "clients or the target took too long"}, out);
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

void SlotTransfer::fail(const Failed& event, Actions& out) {
  message_ = event.why;
  stage_ = Stage::resting;
  is_asking_ = false;
  next_at_ = {};
  if (!event.is_waiting) ++tries_;
  if (event.is_final || tries_ >= kTriesMax) end_ = End::failed;
  out.push_back(Stop{});
}

}  // namespace banyan::dashboard::slots
