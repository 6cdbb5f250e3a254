// A primary whose disk hangs cannot acknowledge writes, but the cluster replaces only nodes that
// are silent. Such a primary therefore holds back its messages on the bus, as if it were frozen,
// until the disk responds or a replica has taken over. This also works with nodes of Redis and
// Valkey.
//
// Threads   The main worker's.
#pragma once

#include "node/cluster/slot_migration/membership.h"

namespace banyan::node {

bool must_fall_silent(Membership& member);

}  // namespace banyan::node
