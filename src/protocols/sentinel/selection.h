// Selection: chooses the replica that becomes the primary.
//
// Excluded are replicas that are down or unreachable, have priority 0, have sent no INFO lately,
// lost their link long before the primary was down, or never had the primary's data. Among the
// others, the lowest priority number wins, then the most data, then the lowest run id; but replicas
// with the history of the last primary come before all others. In a group with repl-ack-mode
// quorum, only voters are chosen.
//
// A primary that is down because it has handed its role over is different. Its successor is chosen
// if that leads; otherwise the primary itself, unless a replica has more of its data.
//
// Threads   None.
#pragma once

#include "protocols/sentinel/group.h"

namespace banyan::sentinel {

// nullptr: none is suitable.
Peer* select_replica(Group& group, const Step& step);

// The replica that the primary says it follows: it has handed its role over. Null: there is none.
const Peer* successor_of(const Group& group);

}  // namespace banyan::sentinel
