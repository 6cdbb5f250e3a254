// The checks of the invariants that the headers of the cores state (base/after_step.h).
#include <algorithm>

#include "base/check.h"
#include "protocols/quorum/lag_floor.h"
#include "protocols/replication/failover.h"
#include "protocols/replication/lag_bound.h"
#include "protocols/replication/leadership.h"
#include "protocols/replication/primary_clock.h"
#include "protocols/replication/replica_feed.h"
#include "protocols/replication/replica_link.h"
#include "protocols/replication/snapshot_plan.h"

namespace banyan::replication {

void ReplicaLink::Invariants::check() const {
  const State state = core_.state_;
  const std::optional<Position>& position = core_.position_;
  CHECK((state == State::none) == !core_.primary_);
  CHECK(state == State::loading_snapshot || core_.has_socket_ == (state > State::connect));
  CHECK(!core_.is_replacing_ || (state == State::loading_snapshot && core_.is_torn_));

  // The position changes only together with the data, or with their name.
  if (position == position_) {
    CHECK(!actions_.has<link::AdoptId>());
  } else if (is_one_of<link::StreamApplied>(event_)) {
    CHECK(position && position_ && position->replid == position_->replid &&
          position->offset > position_->offset);
  } else if (actions_.has<link::AdoptId>()) {
    CHECK(position && position_ && position->offset == position_->offset);
  } else {
    const bool has_lost_data =
        !position && (was_replacing_ || is_one_of<link::OldDataDropped>(event_));
    CHECK(has_lost_data || actions_.has<link::AdoptSnapshot>() ||
          is_one_of<link::TopologyChanged>(event_));
  }

  // Nothing is acknowledged that has not taken effect.
  CHECK(core_.fault_.empty() || state != State::streaming);
  if (const auto* const ack = actions_.find<link::SendAck>())
    CHECK(position && ack->offset <= position->offset && ack->fsynced.value_or(0) <= ack->offset);

  if (actions_.has<link::Connect>()) {
    const bool may_hurry = is_one_of<link::TopologyChanged, link::PrimaryReady>(event_);
    CHECK((may_hurry || now_ >= next_attempt_) && core_.next_attempt_ >= now_ + kRetryPause);
  }
}

void ReplicaFeed::Invariants::check() const {
  CHECK(core_.acked_ >= acked_ && core_.fsynced_ >= fsynced_ && core_.fsynced_ <= core_.acked_);
  if (core_.acked_ > acked_) {
    const auto* const said = std::get_if<feed::ReplConf>(&event_);
    CHECK(said != nullptr && core_.acked_ <= said->log_offset);
  }
  // The log keeps the stream from the moment at which its first byte is known.
  const bool follows = !core_.profile_.rdb_only &&
                       (core_.state_ == State::wait_snapshot_end || core_.state_ == State::online);
  if (state_ <= State::wait_snapshot_start && follows) {
    const auto* const kept = actions_.find<feed::KeepLog>();
    CHECK(kept != nullptr && kept->from == core_.stream_from_);
  }
  // After PSYNC, any other line would be read as a part of the data.
  if (const auto* const line = actions_.find<feed::SendLine>();
      line != nullptr && state_ != State::handshake)
    CHECK(state_ <= State::wait_snapshot_end &&
          (line->text.starts_with("+FULLRESYNC") || line->text.starts_with('$') ||
           core_.state_ == State::gone));
}

void Failover::Invariants::check() const {
  CHECK(core_.state_ != State::in_progress || core_.is_paused_);
  CHECK(actions_.has<failover::ResumeWrites>() == (was_on_ && !core_.is_on()));
  if (actions_.has<failover::Follow>() && !core_.request_.is_forced)
    CHECK(core_.wanted_ &&
          std::ranges::any_of(node_.replicas, [&](const failover::Replica& replica) {
            return replica.address == core_.request_.target && replica.acked >= *core_.wanted_;
          }));
  // A target that was asked may be the primary, so only its refusal or an order ends the wait.
  if (actions_.has<failover::TakeBack>() && core_.was_asked_)
    CHECK((is_one_of<failover::HandOverMoved, failover::Abort>(event_)));
}

void Leadership::Invariants::check() const {
  CHECK(core_.is_primary_ || core_.state_ == State::off);
  if (core_.until_ <= std::max(until_, now_)) return;
  // The lease has grown, so a majority of the Sentinels must be bound until its end.
  std::size_t voters = 1, bound = 0;
  for (const auto& [sentinel, heard] : core_.heard_) {
    voters = std::max(voters, heard.voters);
    if (heard.stamp <= now_ && heard.stamp + core_.length_ >= core_.until_) ++bound;
  }
  CHECK(2 * bound > voters);
}

void SnapshotPlan::Invariants::check() const {
  CHECK(core_.members_.empty() || core_.state_ == State::running);
  if (actions_.has<plan::StartSnapshot>())
    CHECK(!core_.other_walk_ &&
          (state_ != State::running || is_one_of<plan::SnapshotFinished>(event_)));
  CHECK(core_.state_ != State::backing_off || core_.resume_at_ <= now_ + kPauseMax);
  // No replica is forgotten while it waits.
  const auto* const gone = std::get_if<plan::ReplicaGone>(event_);
  for (const Waiting& earlier : waiting_) {
    const ReplicaId id = earlier.replica.id;
    const bool waits = std::ranges::any_of(
        core_.waiting_, [&](const Waiting& each) { return each.replica.id == id; });
    CHECK(waits || std::ranges::count(core_.members_, id) > 0 ||
          (gone != nullptr && gone->id == id));
  }
}

void PrimaryClock::Invariants::check() const {
  if (actions_.has<primary_clock::AppendPing>()) CHECK(core_.is_primary_ && !core_.is_paused_);
  if (actions_.has<primary_clock::DropBacklog>()) CHECK(core_.is_primary_ && core_.replicas_ == 0);
}

void LagBound::Invariants::check() const {
  CHECK(core_.floor_ >= floor_);
  CHECK(core_.floor_ == floor_ || view_.confirmed >= core_.floor_);
  CHECK((core_.state_ == State::within) == (core_.writes_until_ > now_));
  if (core_.state_ != State::within) return;
  const Instant oldest_allowed = core_.writes_until_ - quorum::tolerated_lag(core_.bound_);
  CHECK(oldest_allowed <= now_ && view_.confirmed >= core_.due_);
  for (const Growth& growth : core_.recent_)
    CHECK(growth.since >= oldest_allowed || view_.confirmed >= growth.end);
}

}  // namespace banyan::replication
