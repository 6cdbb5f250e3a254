// Replica migration: moves a replica from a primary that has several to one that has lost
// all of its own (cluster-allow-replica-migration).
//
// Invariants   The new primary had replicas, owns slots, and has had no replica for kOrphaned. Only
//              one replica moves: the one with the smallest id among those of the primaries with
//              the most replicas. A node in quorum mode never moves.
// Threads      None.
#pragma once

#include "protocols/cluster/state.h"

namespace banyan::cluster {

inline constexpr Duration kOrphaned = 5s;

void migrate_replica(Step& step);

}  // namespace banyan::cluster
