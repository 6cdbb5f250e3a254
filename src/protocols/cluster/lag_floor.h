// LagFloor: what a replica must have to replace a primary with primary-max-lag
// (protocols/quorum/lag_floor.h).
//
// The primary includes its floor in its gossip. While all its replicas have confirmed the floor,
// any of them may take over, and the usual pings are enough. Otherwise it pings the voters and its
// replicas several times within the bound. The other nodes repeat the floor to the primary, which
// waits for all its replicas if it has restarted below it (comeback.h).
//
// A voter that has restarted does not know the floor. It votes only for a replica that has the most
// data of its shard, and a restarted primary does not count it as a witness.
//
// Invariants   A voter votes for a replica below the floor only if a person has ordered the
//              failover, if the primary hands over all its writes, or if no node of the shard has
//              reached the floor. Floors are kept only in memory.
// Threads      None.
#pragma once

#include "protocols/cluster/state.h"

namespace banyan::cluster {

void tell_floor(Step& step);  // each tick
void on_floor(Node& sender, const Gossip& gossip, Step& step);
// Whether a replica of `primary` that has this offset would lose more than the bound allows, while
// another node may still have those writes.
bool is_below_floor(std::uint64_t offset, const Node& primary, const State& state);
bool knows_floor(const Node& primary, const State& state);
// Whether this replica's shard has a bound, and another node of it has more data, or may have.
bool may_lag(const State& state);
// Whether too few voters have told this primary the floor that it had before its restart.
bool doubts_own_floor(const State& state);

}  // namespace banyan::cluster
