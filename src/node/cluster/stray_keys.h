// Stray keys: keys that were loaded though their slots belong to another node, or to none. They are
// no leftovers of a slot migration: this node may have the only copy.
//
// Threads   The main worker's.
#pragma once

#include "node/cluster/leftover_keys.h"

namespace banyan::node {

// Administrators must see stray keys: `redis-cli --cluster check` reports slots that are being
// moved, and `fix` moves their keys to their owners. This node takes the slots without an owner.
void claim_stray_keys(Membership& member, const SlotKeys& keys, LeftoverKeys& leftovers,
                      bool is_restored);

// Deletes the keys of slots that another node has taken. Those of a half-moved slot become stray
// keys: `redis-cli --cluster fix` gives such a slot away first, and then comes for the keys.
void drop_slots(Membership& member, const cluster::DropSlots& lost);

}  // namespace banyan::node
