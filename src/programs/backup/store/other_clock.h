// OtherClock: the clock of another machine. It runs on from one reading with the monotonic clock,
// so it is not affected when the date of this machine is changed.
//
// The local clock can jump, so a second clock must agree before a date leads to a deletion.
//
// Threads   None; a value.
#pragma once

#include <chrono>
#include <cstdlib>

#include "base/time.h"

namespace banyan::backup {

inline constexpr std::int64_t kClockToleranceMs = 300'000;

inline bool clocks_agree(UnixMs one, UnixMs other) {
  return std::abs(one - other) <= kClockToleranceMs;
}

class OtherClock {
 public:
  explicit OtherClock(UnixMs reading) : reading_(reading) {}

  UnixMs now() const { return reading_ + (std::chrono::steady_clock::now() - read_at_) / 1ms; }
  // Returns `own`, which is more precise, unless this clock shows that it is wrong.
  UnixMs correct(UnixMs own) const { return clocks_agree(own, now()) ? own : now(); }

 private:
  UnixMs reading_;
  std::chrono::steady_clock::time_point read_at_ = std::chrono::steady_clock::now();
};

}  // namespace banyan::backup
