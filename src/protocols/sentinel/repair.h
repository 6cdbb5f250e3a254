// Repair: corrects servers that do not match the configuration: an old primary that came back
// becomes a replica, and a replica that follows another server, or refuses to copy the primary,
// follows the primary.
//
// Invariants   Nothing is repaired while a failover is in progress, led by us or by the Sentinel
//              that we voted for, nor while we do not see our configured primary working: an old
//              configuration must not undo a new one. The exception is a former primary whose
//              lineage shows that this failover has not promoted it.
//              A server that we have not replaced ourselves gets an order only when a majority of
//              the Sentinels have confirmed the configuration since we saw what is wrong with it.
// Threads      None.
#pragma once

#include "protocols/sentinel/group.h"

namespace banyan::sentinel {

void repair_replicas(Group& group, Step& step);

}  // namespace banyan::sentinel
