#include "protocols/replication/import_pace.h"

#include <algorithm>
#include <utility>

#include "protocols/quorum/lag_floor.h"

namespace banyan::replication {
namespace {

// On an uneven link, a delay may be several times the goal before the window shrinks. The clients'
// own writes and the distance to the replica must then still fit into the tolerated lag.
Duration delay_goal(Duration bound) {
  if (bound == Duration{}) return ImportPace::kDelayGoalMax;
  return std::min(ImportPace::kDelayGoalMax, quorum::tolerated_lag(bound) / 8);
}

}  // namespace

ImportPace::Step ImportPace::begin_round(std::int64_t window, Instant now) {
  window_ = std::clamp(window, kWindowMin, kWindowMax);
  round_began_ = now;
  return {.window = window_};
}

ImportPace::Step ImportPace::look(const View& view, Instant now) {
  if (window_ == 0) return begin_round(kWindowMin, now);
  if (!wait_ && view.is_spent) {
    wait_ = {view.log_end, now};
    return {.wants_ack = true};
  }
  if (!wait_) {
    if (window_ == kWindowMin || now - round_began_ < kPause) return {};
    reset();
    return begin_round(kWindowMin, now);
  }
  if (view.confirmed < wait_->end) return {};
  const Duration waited = now - std::exchange(wait_, std::nullopt)->since;
  shortest_wait_ = std::min(shortest_wait_, waited);
  const Duration delay = waited - shortest_wait_, goal = delay_goal(view.bound);
  if (delay > goal) return begin_round(window_ / 2, now);
  return begin_round(delay < goal / 2 ? window_ * 2 : window_, now);
}

}  // namespace banyan::replication
