// Selection: chooses the replica that becomes the primary.
//
// Excluded are replicas that are down or unreachable, have priority 0, have sent no INFO lately,
// lost their link long before the primary was down, never had the primary's data, or have a history
// that has diverged from the primary's. A primary that has given way is replaced only by a member
// whose history contains its own. In a group with repl-ack-mode quorum, only voters are chosen. A
// coordinated failover chooses only among the replicas that are connected directly to the primary.
//
// A server that has restarted is not chosen while another member is loading its files (loading.h).
// A replica that lacks more than primary-max-lag allows is not chosen either (lag_floor.h).
//
// A replica whose history is contained in that of another comes last, unless both have followed the
// primary to its end. Next, one that a person has promoted goes first, then those with the history
// of the last primary, then the lowest priority number, the most data and the lowest run id.
// A replica that cannot search yet comes after those with the same data, and last in a handover.
//
// A primary that is down because it has handed its role over is different. Its successor is chosen
// if that leads; otherwise the primary itself, unless a replica has more of its data.
//
// Threads   None.
#pragma once

#include "protocols/sentinel/group.h"

namespace banyan::sentinel {

// Whether the choice depends on the primary's INFO, which tells if it has taken a write meanwhile,
// and by which names it knows its replicas.
bool needs_word_of_primary(const Group& group);
// Whether a connected peer still owes an answer that may change the choice in this failover.
bool awaits_answers(const Group& group);

// nullptr: none is suitable.
Peer* select_replica(Group& group, const Step& step);

// The replica that the primary says it follows: it has handed its role over. Null: there is none.
const Peer* successor_of(const Group& group);

}  // namespace banyan::sentinel
