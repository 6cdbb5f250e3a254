// Upkeep: tasks that should need no administrator: the role of primary returns to the preferred
// server, a primary that wants to shut down is replaced first, and servers that are gone for good
// are forgotten.
//
// Invariants   The role returns only by a coordinated failover, when the preferred server has been
//              in sync for Periods::stable, and after the pause between two failovers. A Sentinel
//              is forgotten only if another one has joined since it went, and only while we are
//              with a majority: so the group never becomes smaller by itself. An old primary is
//              never forgotten: it must be told its new role when it comes back.
// Threads      None.
#pragma once

#include "protocols/sentinel/group.h"

namespace banyan::sentinel {

inline constexpr Duration kGoneAfter = std::chrono::hours(1);

// Starts one coordinated failover for a primary that says that it is leaving, unless another
// Sentinel has.
void relieve_primary(Group& group, Step& step);
// Disconnects the clients of a primary that has handed its role over, so that they ask for the new
// one.
void dismiss_clients(Group& group, Step& step);
void give_role_back(Group& group, Step& step);
// Also forgets replicas that are now known by another address.
void forget_the_gone(Group& group, Step& step);

}  // namespace banyan::sentinel
