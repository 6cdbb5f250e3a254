#include "protocols/replication/snapshot_plan.h"

#include <algorithm>

namespace banyan::replication {

using namespace plan;
using State = SnapshotPlan::State;

namespace {
void say(std::string text, Actions& out) {
  out.emplace_back(LogLine{Level::notice, std::move(text)});
}
}  // namespace

const char* to_string(State state) {
  switch (state) {
    case State::idle:
      return "idle";
    case State::running:
      return "running";
    case State::backing_off:
      return "backing_off";
  }
  return "unknown";
}

void SnapshotPlan::on(const Event& event, Instant now, Actions& out) {
  const AfterStep<Invariants> checked(*this, &event, now, out);
  std::visit([&](const auto& e) { handle(e, now, out); }, event);
}

void SnapshotPlan::tick(Instant now, Actions& out) {
  const AfterStep<Invariants> checked(*this, nullptr, now, out);
  switch (state_) {
    case State::running:
      return;
    case State::backing_off:
      if (now < resume_at_) return;
      state_ = State::idle;
      [[fallthrough]];
    case State::idle:
      if (!waiting_.empty() && !other_walk_ && !is_delayed(now)) start(out);
      return;
  }
}

void SnapshotPlan::handle(const ReplicaWaiting& event, Instant now, Actions& out) {
  if (can_join(event)) {
    members_.push_back(event.id);
    if (!event.rdb_only) must_keep_log_ = true;
    say("The replica will receive the snapshot that is already being saved.", out);
    out.emplace_back(JoinSnapshot{event.id});
    return;
  }
  waiting_.push_back({event, now});
  if (state_ == State::running) {
    return say(target_ == SnapshotTarget::socket
                   ? "The current snapshot is already being streamed to other replicas, so the "
                     "replica waits for the next one."
                   : "The replica cannot use the snapshot that is being saved, and waits for the "
                     "next one.",
               out);
  }
  if (other_walk_) {
    return say(
        "Another background save or rewrite is running, so the snapshot for the replica starts "
        "after it.",
        out);
  }
  if (is_delayed(now))
    say("Waiting up to repl-diskless-sync-delay for more replicas to share the snapshot.", out);
  tick(now, out);
}

// A replica that comes late can still use a snapshot in a file, if the log holds every byte since
// its cut, which is the case while a member of the group needs them. The bytes of a snapshot into
// sockets are gone once sent.
bool SnapshotPlan::can_join(const ReplicaWaiting& replica) const {
  return state_ == State::running && target_ == SnapshotTarget::file && replica.filter == filter_ &&
         !members_.empty() && (must_keep_log_ || replica.rdb_only);
}

void SnapshotPlan::handle(const ReplicaGone& event, Instant now, Actions& out) {
  std::erase_if(waiting_, [&](const Waiting& w) { return w.replica.id == event.id; });
  const bool was_member = std::erase(members_, event.id) > 0;
  if (was_member && members_.empty() && state_ == State::running) {
    must_keep_log_ = false;
    // A file may still be useful for a restart; a walk into sockets without readers is not.
    const bool is_socket = target_ == SnapshotTarget::socket;
    if (is_socket)
      say("Cancelling the streamed snapshot, because all its replicas have disconnected.", out);
    if (is_socket || !settings_.wants_file) out.emplace_back(CancelSnapshot{});
  }
  tick(now, out);
}

void SnapshotPlan::handle(const SnapshotFinished& event, Instant now, Actions& out) {
  if (state_ != State::running) return;
  const bool was_abandoned = members_.empty();  // no fault of the snapshot's
  members_.clear();
  must_keep_log_ = false;
  if (event.ok || was_abandoned) {
    failures_ = 0;
    state_ = State::idle;
    return tick(now, out);
  }
  out.emplace_back(LogLine{Level::warning, "The snapshot for a full synchronisation failed."});
  constexpr int kDoublingsMax = 3;
  const Duration pause =
      std::min<Duration>(1s * (1 << std::min(failures_, kDoublingsMax)), kPauseMax);
  ++failures_;
  state_ = State::backing_off;
  resume_at_ = now + pause;
}

void SnapshotPlan::handle(const OtherWalk& event, Instant now, Actions& out) {
  other_walk_ = event.is_running;
  tick(now, out);
}

// The target for the group of the replica that has waited longest: sockets, if every member can
// find the end of a payload of unknown length. A filtered snapshot always goes through sockets
// (ReplicaFeed refuses filtered replicas that cannot do that).
SnapshotTarget SnapshotPlan::next_target() const {
  const SnapshotFilter& filter = waiting_.front().replica.filter;
  if (!settings_.diskless && !filter.needs_socket()) return SnapshotTarget::file;
  const bool all_find_the_end = std::all_of(
      waiting_.begin(), waiting_.end(),
      [&](const Waiting& w) { return w.replica.filter != filter || w.replica.capa_eof; });
  return all_find_the_end ? SnapshotTarget::socket : SnapshotTarget::file;
}

// A replica that misses the start of a snapshot into sockets must wait for its end. So the start is
// delayed a little, for more replicas to join.
bool SnapshotPlan::is_delayed(Instant now) const {
  if (!settings_.diskless || next_target() == SnapshotTarget::file) return false;
  const Waiting& first = waiting_.front();
  const auto company = std::count_if(waiting_.begin(), waiting_.end(), [&](const Waiting& w) {
    return w.replica.filter == first.replica.filter;
  });
  if (settings_.diskless_replicas_max > 0 && company >= settings_.diskless_replicas_max)
    return false;
  return now - first.since < settings_.diskless_delay;
}

void SnapshotPlan::start(Actions& out) {
  target_ = next_target();
  filter_ = waiting_.front().replica.filter;
  std::erase_if(waiting_, [&](const Waiting& w) {
    if (w.replica.filter != filter_) return false;
    members_.push_back(w.replica.id);
    if (!w.replica.rdb_only) must_keep_log_ = true;
    return true;
  });
  state_ = State::running;
  say(target_ == SnapshotTarget::socket
          ? "Starting a snapshot for a full synchronisation, streamed directly to the replicas."
          : "Starting a snapshot for a full synchronisation, saved to disk first.",
      out);
  out.emplace_back(StartSnapshot{target_, filter_, members_});
}

}  // namespace banyan::replication
