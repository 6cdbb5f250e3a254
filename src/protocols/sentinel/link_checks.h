// Finds out whether the links to a peer can do their job, and logs the cause if they cannot.
//
// Vocabulary   A *probe* sends the commands that a failover needs in a form that has no effect, so
//              that a missing permission shows before it is too late.
// Invariants   A Sentinel that logs in as a user probes on each connection, and when the server
//              reports a change of its users. Any Sentinel repeats the probe while a command is
//              refused, to notice when it is granted.
// Threads      None.
#pragma once

#include "protocols/sentinel/group.h"

namespace banyan::sentinel {

// Requires: the link for commands is up.
void probe_rights_if_due(const Group& group, Peer& peer, bool has_user, Step& step);
// Brings `peer.health.error` up to date. Call it at each tick, before stale links are dropped.
void report_link(const Group& group, Peer& peer, Step& step);

}  // namespace banyan::sentinel
