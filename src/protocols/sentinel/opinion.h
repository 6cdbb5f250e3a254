// Opinion: decides whether the primary is down: first alone, then together with other Sentinels.
//
//   silent for down_after --> down (+sdown) --enough others agree--> agreed down (+odown)
//
// Invariants   In TILT we always answer that it is not down. The opinion of another Sentinel counts
//              for kFreshPeriods times the period of asking.
// Threads      None.
#pragma once

#include "protocols/sentinel/group.h"

namespace banyan::sentinel {

inline constexpr int kFreshPeriods = 5;

// The machine has refused connections for a moment: the peer's process has ended.
bool has_ended(const Group& group, const Peer& peer);
// The peer's machine acknowledges nothing, and in this group that is reason enough to call it down.
bool has_vanished(const Group& group, const Peer& peer);
// Judges every peer by its silence, and by what it reports about itself.
void judge_peers(Group& group, Step& step);
// The primary counts as down before it has been silent for down_after, because its process has
// ended or its machine has vanished.
bool is_down_early(const Group& group, const Step& step);
// Counts the Sentinels that agree that the primary is down.
void judge_agreement(Group& group, Step& step);
// Whether this Sentinel has recently reported the primary as down.
bool says_down(const Group& group, const Peer& sentinel, AwakeInstant now, const Self& self);
// Asks the other Sentinels for their opinion of a primary that is down; `at_once`: also those that
// were asked a moment ago. A candidate asks for votes with the same request.
void ask_others(Group& group, bool at_once, Step& step);
// The answer of another Sentinel: [is it down, the leader it voted for, the epoch of that vote].
void on_opinion(Group& group, Peer& sentinel, const resp::Value& reply, Step& step);

}  // namespace banyan::sentinel
