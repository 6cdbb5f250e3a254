// A primary whose disk does not answer cannot acknowledge writes, but the cluster replaces only
// nodes that are silent. So it holds back its messages on the bus, as if it were frozen, until the
// disk answers or a replica has taken over. That works with nodes of Redis and Valkey, too.
//
// Threads   The main worker's.
#pragma once

#include "node/cluster/slot_migration/membership.h"

namespace banyan::node {

bool must_fall_silent(Membership& member);

}  // namespace banyan::node
