// RepairPace: makes the next repairs wait after large ones.
//
// The rule     A repair repeats a whole value, and is outdated at once while two sites keep
//              changing that value. The next one therefore waits until no merge has demanded a
//              repair for a *calm* time, which grows with the size of the last ones. It waits at
//              most ten times as long.
// Threads      None. The time is a parameter.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/time.h"

namespace banyan::node {

class RepairPace {
 public:
  // `demands` is Site::repair_demands(). Once this has returned true, a new round of repairs
  // begins.
  bool admits(std::uint64_t demands, Instant now) {
    if (std::exchange(demands_, demands) != demands) demanded_at_ = now;
    const Duration calm = std::min<Duration>(1ms * (bytes_ / kBytesPerMs), kCalmMax);
    if (now < demanded_at_ + calm && now < written_at_ + 10 * calm) return false;
    bytes_ = 0;
    return true;
  }
  void on_written(std::int64_t bytes, Instant now) {
    bytes_ += bytes;
    if (bytes != 0) written_at_ = now;
  }

 private:
  static constexpr std::int64_t kBytesPerMs = 2000;
  static constexpr Duration kCalmMax = 3s;

  std::uint64_t demands_ = 0;
  std::int64_t bytes_ = 0;  // of the last round
  Instant demanded_at_{}, written_at_{};
};

}  // namespace banyan::node
