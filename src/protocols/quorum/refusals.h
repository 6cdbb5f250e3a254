// Refusals: records that the machine of another node refuses connections, which is evidence that
// the node's process has ended.
//
// Connections to a process that hangs or is only slow are not refused. A single node may be refused
// for other reasons, for example by a firewall, so the evidence counts only when a majority has it.
//
// Vocabulary   A process that is restarted at once, as systemd does, is back within kRestartMax.
// Threads      None.
// Failure      None.
#pragma once

#include <optional>

#include "protocols/quorum/awake_clock.h"
#include "protocols/quorum/timing.h"

namespace banyan::quorum {

inline constexpr Duration kRestartMax = 200ms;
inline constexpr Duration kRefusalFresh = 500ms;  // after that, the process may have restarted
static_assert(kRestartMax < kRefusalFresh, "a refusal must count until the restart is overdue");
static_assert(kRefusalFresh + kTick < kReplacedWithin,
              "the evidence must leave time for the election");

class Refusals {
 public:
  void add(AwakeInstant at) {
    if (!first_) first_ = at;
    last_ = at;
  }
  void end() { first_.reset(); }  // an attempt had, or may have had, another outcome

  bool is_on() const { return first_.has_value(); }
  // The time from the first to the last refusal of an unbroken series.
  Duration length() const { return first_ ? last_ - *first_ : Duration{}; }
  AwakeInstant last() const { return last_; }  // also after end()

 private:
  std::optional<AwakeInstant> first_;
  AwakeInstant last_{};
};

}  // namespace banyan::quorum
