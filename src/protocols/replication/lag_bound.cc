#include "protocols/replication/lag_bound.h"

#include <fmt/core.h>

#include <algorithm>

#include "protocols/quorum/lag_floor.h"

namespace banyan::replication {
namespace {

// No write is refused before the lag has reached the bound, nor before a replica has had time to
// connect again. A new primary has no replicas at first.
Duration delay_max(Duration bound) {
  return std::max(bound - quorum::tolerated_lag(bound), quorum::kReplicasKnown);
}

}  // namespace

void LagBound::reset(Duration bound, std::int64_t log_end, Instant now) {
  const bool is_on = bound > Duration{};
  bound_ = bound;
  state_ = is_on ? State::within : State::off;
  recent_.clear();
  due_ = seen_end_ = log_end;
  asked_end_ = -1;
  looked_at_ = now;
  writes_until_ = is_on ? Instant::min() : Instant::max();
  floor_.reset();
  wants_ack_ = false;
}

void LagBound::look(const View& view, Instant now, std::vector<LogLine>& out) {
  if (state_ == State::off) return;
  const AfterStep<Invariants> checked(*this, view, now);
  if (state_ == State::delaying) time_delayed_ += now - looked_at_;
  if (state_ == State::refusing) time_refused_ += now - looked_at_;
  note_growth(view.log_end, now);
  const Duration tolerated = quorum::tolerated_lag(bound_);
  for (; !recent_.empty() && now - recent_.front().since >= tolerated; recent_.pop_front())
    due_ = recent_.front().end;
  if (!view.confirmed || *view.confirmed < due_) return hold(view, now, out);
  const auto open = std::ranges::upper_bound(recent_, *view.confirmed, {}, &Growth::end);
  const Instant oldest = open == recent_.end() ? now : open->since;
  wants_ack_ = now - oldest >= tolerated / 4 && seen_end_ > asked_end_;
  allow(oldest + tolerated, out);
}

void LagBound::note_growth(std::int64_t log_end, Instant now) {
  if (log_end > seen_end_ && log_end != asked_end_) {
    // Acknowledgements may arrive thousands of times a second.
    if (recent_.empty() || looked_at_ - recent_.back().since >= quorum::kTick / 2)
      recent_.push_back({.since = looked_at_});
    recent_.back().end = log_end;
  }
  seen_end_ = log_end;
  looked_at_ = now;
}

void LagBound::allow(Instant until, std::vector<LogLine>& out) {
  if (state_ == State::refusing)
    out.push_back({Level::notice,
                   "A replica is within primary-max-lag again, so this primary accepts writes."});
  state_ = State::within;
  writes_until_ = until;
  floor_ = due_;
}

void LagBound::hold(const View& view, Instant now, std::vector<LogLine>& out) {
  wants_ack_ = view.confirmed && seen_end_ > asked_end_;
  writes_until_ = Instant::min();
  if (state_ == State::within) {
    state_ = State::delaying;
    held_since_ = now;
  }
  if (state_ == State::refusing || now - held_since_ < delay_max(bound_)) return;
  state_ = State::refusing;
  const std::string cause =
      view.confirmed ? fmt::format(
                           "the best replica lags by more than that, and by {} bytes. Check the "
                           "replicas and the network",
                           view.log_end - *view.confirmed)
                     : "no replica that could be promoted is in sync. Start or add one";
  out.push_back(
      {Level::warning,
       fmt::format("This primary refuses writes, because primary-max-lag is {} ms and {}. "
                   "To accept writes that a failover can lose, set primary-max-lag to 0.",
                   bound_ / 1ms, cause)});
}

const char* to_string(LagBound::State state) {
  switch (state) {
    case LagBound::State::off:
      return "off";
    case LagBound::State::within:
      return "within";
    case LagBound::State::delaying:
      return "delaying";
    case LagBound::State::refusing:
      return "refusing";
  }
  return "";
}

}  // namespace banyan::replication
