// The driver of replication::Freshness. It puts the age and the state of a replica's data into the
// policy, which is checked for every read, and into the snapshots that the replica passes on.
//
// Threads   The main worker's.
#pragma once

#include "node/node.h"
#include "node/replication/upstream.h"

namespace banyan::node {

// After each event of the link, at each tick, and when the settings have changed.
void publish_freshness(Node& node, Upstream& upstream);
// The mark of a snapshot that is taken now. nullopt if the primary sends no marks.
std::optional<UnixMs> mark_of_data(Node& node, const Upstream& upstream);

}  // namespace banyan::node
