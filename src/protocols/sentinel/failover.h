// Failover: a replica takes the place of a primary that is down, or that an administrator wants to
// replace.
//
//   none --agreed down--> wait_start --elected--> select_replica --> send_no_one --> wait_promotion
//     --it reports that it is primary--> reconfigure_replicas --all follow--> none (+switch-master)
//   any state --failure--> none; the next attempt may start 5 s later
//   any state up to send_no_one --the primary is back (comeback.h)--> none
//
// A coordinated failover sends its order to the primary instead of the replica: the primary pauses
// writes until the replica has everything, and hands over, so that nothing is lost. A plain
// SENTINEL FAILOVER begins that way, and goes on without a primary that cannot (handover.h).
//
// Invariants   Only an elected leader changes roles. Exception: a failover forced by an
//              administrator goes on without a majority after kForcedWait. From the promotion on,
//              current_primary() is the promoted replica, in the epoch of the election.
// Threads      None.
#pragma once

#include "protocols/sentinel/group.h"

namespace banyan::sentinel {

inline constexpr Duration kForcedWait = 1s;

// Starts when the primary is agreed to be down and the last attempt is long enough ago.
void start_failover_if_needed(Group& group, Step& step);
void start_failover(Group& group, const Order& order, Step& step);
// Advances the failover as far as possible now.
void advance_failover(Group& group, Step& step);
// The primary's reply to the order to hand over its role.
void on_handover(Group& group, const resp::Value& reply, Step& step);

// Replaces the group's primary; the present one becomes a replica. Ends any failover.
void switch_primary(Group& group, const Address& to, Step& step);

}  // namespace banyan::sentinel
