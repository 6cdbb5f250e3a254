// Handover: decides whether a plain SENTINEL FAILOVER goes on with the primary or without it.
//
// Vocabulary   In a *handover* the primary pauses writes until the chosen replica has all of them,
//              and then passes its role on (FAILOVER TO). An *obstacle* is a reason why it cannot.
// Invariants   A replica that has not caught up is no obstacle: it never replaces a primary that
//              answers. Quorum mode is the exception, because a voter fetches what it lacks.
// Threads      None.
#pragma once

#include "protocols/sentinel/group.h"

namespace banyan::sentinel {

inline constexpr Duration kHandoverMax = 5s;  // for which the primary may hold up its writers
inline constexpr Duration kMuteAfter = 2s;    // without an answer from the primary
static_assert(
    Periods().ping < kMuteAfter && kMuteAfter < kHandoverMax,
    "a primary that answers is never mute, and a mute one is noticed during the handover");

Duration handover_max(const Group& group);
// The group's own primary does not answer, although it may not count as down yet.
bool is_mute(const Peer& primary, AwakeInstant now);
// Returns the obstacle in words for the log, or nothing if the primary can be asked to hand over.
std::string find_obstacle(const Group& group, AwakeInstant now);

// From here on, the failover is not coordinated. `reason` is for the log.
void go_on_without_primary(Group& group, Bytes reason, Step& step);
// A plain failover is running, and is still coordinated.
bool tries_handover(const Group& group);
// Whether the primary has yet to answer in this failover. After an obstacle, it goes on without it.
bool awaits_sign_of_life(Group& group, Step& step);

struct HandoverVerdict {
  enum class Next : std::uint8_t { wait, choose_again, force, refused, timed_out };
  Next next = Next::wait;
  std::string reason{};  // for the log
};
// The primary has its order, and `chosen` is still a replica.
HandoverVerdict judge_handover(const Group& group, const Peer& chosen, AwakeInstant now);

}  // namespace banyan::sentinel
