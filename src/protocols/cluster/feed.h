// Feed: the node from which a replica takes its data: its primary or, to save the primary work,
// another replica of the same primary (configured by an administrator). In all other respects it is
// a normal replica of the primary: it does not vote, and takes over when it has the most data.
//
// Invariants   Two replicas never take data from each other, directly or through others, as far as
//              this node knows.
// Threads      None.
// Failure      If the other replica fails, or sends nothing while the primary works, the data come
//              from the primary.
#pragma once

#include "protocols/cluster/state.h"

namespace banyan::cluster {

// Chooses the node to take data from, and connects to it if it is a new one or if this node
// has moved.
void keep_source(Step& step, Move move = Move::none);

}  // namespace banyan::cluster
