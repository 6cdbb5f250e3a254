// Vanishing: evidence that the machine of another node has lost its power or its network: its
// kernel no longer acknowledges what TCP sends to it.
//
// The kernel of a process that is busy or stopped goes on acknowledging. New connections would be
// no evidence, because they go unanswered, too, when the listen queue of such a process is full.
// One node alone may have lost its own network; so the evidence counts when a majority has it.
//
// Vocabulary   Stream::unacknowledged_for() is the kernel's *report*. It reaches back to before the
//              last request if the connection was idle, so only the time since the first report of
//              an unbroken row counts.
// Threads      None.
// Failure      None.
#pragma once

#include <algorithm>
#include <optional>

#include "protocols/quorum/awake_clock.h"

namespace banyan::quorum {

// In this time TCP sends a segment at least four times on a local network.
inline constexpr Duration kVanishedAfter = 1500ms;

class Vanishing {
 public:
  // Call it at each tick while the connection is open.
  void report(Duration unacknowledged, AwakeInstant now) {
    if (unacknowledged <= Duration{}) return end();
    since_ = std::max(since_.value_or(now), now - unacknowledged);
    last_ = now;
  }
  // The machine has answered: with a reply, or by accepting or refusing a connection.
  void end() { since_.reset(); }

  // This stays true when the connection is given up, until the machine answers again.
  bool has_vanished() const { return since_ && last_ - *since_ >= kVanishedAfter; }

 private:
  std::optional<AwakeInstant> since_;
  AwakeInstant last_{};
};

}  // namespace banyan::quorum
