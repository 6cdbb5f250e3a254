// Vanishing: evidence that the machine of another node has lost its power or its network. Sentinels
// and cluster nodes both use it.
//
//   within reach --nothing is acknowledged, or the link breaks--> out of reach
//   out of reach --for kVanishedAfter, although new connections were tried--> vanished
//
// The kernel keeps acknowledging segments for a process that is busy or stopped, so such a process
// stays within reach. TCP retransmits a lost segment at growing intervals, so an old connection
// stays silent for longer than a network fault lasts. The connection is therefore replaced before
// the node is declared vanished.
//
// Vocabulary   Stream::unacknowledged_for() is the kernel's *report*. If the connection was idle,
//              the reported time begins before the last request, so only the time since the first
//              report of an unbroken series counts. A node is *excused* for the time in which a
//              majority of the voters is out of reach as well, because the fault may be in our own
//              network.
// Invariants   A node that was never reached does not count as out of reach, because it may not
//              have started yet.
// Threads      None.
// Failure      If the kernel reports nothing, every node counts as within reach until its link
//              breaks.
#pragma once

#include <algorithm>
#include <optional>

#include "protocols/quorum/awake_clock.h"

namespace banyan::quorum {

// In this time TCP sends a segment at least four times on a local network.
inline constexpr Duration kVanishedAfter = 1500ms;
// Within this time, TCP has retransmitted a lost segment.
inline constexpr Duration kMissedAfter = 300ms;
static_assert(4 * kMissedAfter < kVanishedAfter, "a few lost segments are no evidence");

class Vanishing {
 public:
  // The report for an open link.
  void report(Duration unacknowledged, AwakeInstant now) {
    if (unacknowledged <= Duration{}) return end();
    since_ = std::max(since_.value_or(now), now - unacknowledged);
  }
  // The report for a link that is being opened. A full listen queue also leaves an attempt
  // unanswered, so this report cannot put a node out of reach. An attempt that is accepted may
  // still fail in its TLS handshake.
  void report_attempt(Duration unacknowledged) {
    if (since_ && unacknowledged <= Duration{}) since_ = now_;
  }
  // The link has broken, or a different node has answered on it.
  void lose_link(AwakeInstant now) { since_ = since_.value_or(now); }
  // The node has sent something, or a new link is open.
  void end() { since_.reset(); }
  // Call it at each tick, after the reports.
  void advance(AwakeInstant now) { now_ = now; }
  void excuse() { excused_at_ = now_; }

  Duration out_of_reach_for() const { return now_ - std::min(since_.value_or(now_), now_); }
  bool is_missed() const { return out_of_reach_for() >= kMissedAfter; }
  bool has_vanished() const { return unexcused_for() >= kVanishedAfter; }
  // Whether a link, or an attempt to open one, that began at `linked_at` must be replaced by a new
  // one.
  bool needs_new_link(AwakeInstant linked_at) const {
    const bool is_deciding = unexcused_for() >= kTryAfter && !has_vanished();
    return out_of_reach_for() >= kTryAfter && now_ - linked_at >= (is_deciding ? kTryFor : kRetry);
  }

 private:
  static constexpr Duration kTryFor = 150ms;
  static constexpr Duration kTryAfter = kVanishedAfter - 2 * kTryFor;  // allows two attempts
  static constexpr Duration kRetry = 1s;

  Duration unexcused_for() const { return std::min(out_of_reach_for(), now_ - excused_at_); }

  std::optional<AwakeInstant> since_;
  AwakeInstant now_{}, excused_at_{};
};

}  // namespace banyan::quorum
