// Vanishing: evidence that the machine of another node has lost its power or its network. Sentinels
// and cluster nodes both judge by it.
//
//   within reach --nothing is acknowledged, or the link breaks--> out of reach
//   out of reach --for kVanishedAfter, although new connections were tried--> vanished
//
// The kernel of a process that is busy or stopped goes on acknowledging, so such a process stays
// within reach. TCP repeats a lost segment ever more rarely, so an old connection stays silent for
// longer than a fault of the network lasts. It is therefore replaced before the verdict.
//
// Vocabulary   Stream::unacknowledged_for() is the kernel's *report*. It reaches back to before the
//              last request if the connection was idle, so only the time since the first report of
//              an unbroken row counts. A node is *excused* for the time in which we have lost the
//              majority of the voters as well, because the fault may be in our own network.
// Invariants   A node that was never reached is not out of reach: it may not have started yet.
// Threads      None.
// Failure      A kernel that reports nothing leaves every node within reach until its link breaks.
#pragma once

#include <algorithm>
#include <optional>

#include "protocols/quorum/awake_clock.h"

namespace banyan::quorum {

// In this time TCP sends a segment at least four times on a local network.
inline constexpr Duration kVanishedAfter = 1500ms;
// By then TCP has repeated a segment that was lost.
inline constexpr Duration kMissedAfter = 300ms;

class Vanishing {
 public:
  // The report for an open link.
  void report(Duration unacknowledged, AwakeInstant now) {
    if (unacknowledged <= Duration{}) return end();
    since_ = std::max(since_.value_or(now), now - unacknowledged);
  }
  // The report for a link that is being opened. A full listen queue leaves it unanswered, too, so
  // it cannot put a node out of reach. One that is accepted may still fail in its TLS handshake.
  void report_attempt(Duration unacknowledged) {
    if (since_ && unacknowledged <= Duration{}) since_ = now_;
  }
  // The link has broken, or it has led to another node.
  void lose_link(AwakeInstant now) { since_ = since_.value_or(now); }
  // The node has sent something, or a new link is open.
  void end() { since_.reset(); }
  // Call it at each tick, after the reports.
  void advance(AwakeInstant now) { now_ = now; }
  void excuse() { excused_at_ = now_; }

  Duration out_of_reach_for() const { return now_ - std::min(since_.value_or(now_), now_); }
  bool is_missed() const { return out_of_reach_for() >= kMissedAfter; }
  bool has_vanished() const { return unexcused_for() >= kVanishedAfter; }
  // Whether a link, or an attempt to open one, that began at `linked_at` must give way to a new
  // one.
  bool needs_new_link(AwakeInstant linked_at) const {
    const bool is_deciding = unexcused_for() >= kTryAfter && !has_vanished();
    return out_of_reach_for() >= kTryAfter && now_ - linked_at >= (is_deciding ? kTryFor : kRetry);
  }

 private:
  static constexpr Duration kTryAfter = 1200ms, kTryFor = 150ms;  // allows two attempts
  static constexpr Duration kRetry = 1s;

  Duration unexcused_for() const { return std::min(out_of_reach_for(), now_ - excused_at_); }

  std::optional<AwakeInstant> since_;
  AwakeInstant now_{}, excused_at_{};
};

}  // namespace banyan::quorum
