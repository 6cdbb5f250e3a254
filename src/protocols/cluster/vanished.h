// Vanished: finds out that the machine of a primary has lost its power or its network, so that one
// of its deputies (fence.h) can ask for votes without waiting for node_timeout.
//
//   1. A deputy pings its primary all the time.
//   2. When that is out of reach for a moment, the deputy *suspects* it and tells the voters.
//   3. They ping the primary, too, and tell the deputy when it has vanished for them.
//   4. When it has vanished for the deputy and for a majority, it holds an *early* election.
//
// Vocabulary   quorum/vanishing.h says when a node is *out of reach* and when it has *vanished*.
//              Any message from it shows that it is within reach.
// Invariants   Only nodes with Settings::watches take part. The primary is marked as failed only
//              afterwards, or servers of other makes would vote for replicas that are no deputies.
// Threads      None.
#pragma once

#include "protocols/cluster/state.h"

namespace banyan::cluster {

void watch_machines(Step& step);  // each tick
void on_vanished_marks(const Node& sender, Step& step);
// Whether this replica may hold an early election.
bool may_replace_early(const Step& step);

}  // namespace banyan::cluster
