// AwakeClock: measures the time in which this process was running. It does not advance while the
// process was suspended, or so busy that it was late.
//
// A process that was not running could not receive anything, so that time is no evidence against
// other nodes. Their timeouts are therefore measured in awake time. Deadlines that other nodes
// measure, such as the end of our own lease, are compared with the real clock. The two kinds of
// time have different types, so that they cannot be mixed up.
//
// Vocabulary   A *gap* is the time between two calls of advance(). Of each gap, at most kGapMax
//              counts.
// Threads      None.
#pragma once

#include <algorithm>

#include "base/time.h"
#include "protocols/quorum/timing.h"

namespace banyan::quorum {

struct AwakeTime {  // a tag: has no now()
  using duration = Duration;
  using rep = Duration::rep;
  using period = Duration::period;
  using time_point = std::chrono::time_point<AwakeTime>;
  static constexpr bool is_steady = true;
};
using AwakeInstant = AwakeTime::time_point;

class AwakeClock {
 public:
  static constexpr Duration kGapMax = 3 * kTick;
  static_assert(kGapMax < kDeaf, "a node is late before it is deaf");

  // Awake time begins at the same number as real time.
  explicit AwakeClock(Instant now) : last_call_(now), now_(now.time_since_epoch()) {}

  AwakeInstant advance(Instant now) {
    gap_ = now - last_call_;
    last_call_ = std::max(last_call_, now);
    now_ += std::clamp(gap_, Duration{}, kGapMax);
    return now_;
  }
  AwakeInstant now() const { return now_; }
  Duration gap() const { return gap_; }  // between the last two calls

 private:
  Instant last_call_;
  AwakeInstant now_;
  Duration gap_{};
};

}  // namespace banyan::quorum
