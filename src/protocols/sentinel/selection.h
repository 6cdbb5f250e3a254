// Selection: chooses the replica that becomes the primary.
//
// Excluded are replicas that are down or unreachable, have priority 0, have sent no INFO lately,
// lost their link long before the primary was down, or never had the primary's data. Among the
// others, the lowest priority number wins, then the most data, then the lowest run id; but replicas
// with the history of the last primary come before all others. In a group with repl-ack-mode
// quorum, only voters are chosen.
//
// Threads   None.
#pragma once

#include "protocols/sentinel/group.h"

namespace banyan::sentinel {

// nullptr: none is suitable.
Peer* select_replica(Group& group, const Step& step);

}  // namespace banyan::sentinel
