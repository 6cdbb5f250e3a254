// LagFloor: what a replica must have to replace a primary with primary-max-lag
// (protocols/quorum/lag_floor.h).
//
// A Sentinel asks the primary for its floor several times within the bound. It may have been cut
// off from the primary long before the others, so a candidate also asks each Sentinel for its
// floor, ahead of the request for its vote. A Sentinel that has restarted says that it does not
// know the floor. If too few witnesses remain, only the member with the most data may be promoted.
//
// Invariants   An elected Sentinel knows the floors of all that voted for it. Floors are kept only
//              in memory, and outlast a failover until the new primary has one.
// Threads      None.
// Failure      A peer that does not know of floors contributes none, but counts as a witness.
#pragma once

#include "protocols/sentinel/group.h"

namespace banyan::sentinel {

void ask_primary_for_floor(Group& group, Step& step);  // each tick
void ask_sentinel_for_floor(const Group& group, Peer& sentinel, Step& step);
// A primary that has restarted may have lost writes that only an absent member has.
void tell_former_floors(const Group& group, Peer& primary, Step& step);
void on_floor(Group& group, Peer& peer, const resp::Value& reply, Step& step);

// The floor of the present primary or its predecessor; null if none is known.
const quorum::Position* known_floor(const Group& group);
// Whether the last floor may be higher than the known one, because Sentinels have restarted.
bool lacks_witnesses(const Group& group);
bool awaits_witnesses(const Group& group);  // the answer of a connected Sentinel may change that
// Whether the promotion of this replica could lose more than primary-max-lag allows, while another
// member may still have those writes.
bool is_below_floor(const Group& group, const Peer& replica);
// Logs why no replica can be promoted, if floors are a reason.
void explain_floor(const Group& group, Step& step);

}  // namespace banyan::sentinel
