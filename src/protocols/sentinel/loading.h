// Loading: makes decisions wait for a member that is loading its files. Its history is unknown
// until it has finished, and it may be the only one with the group's last writes.
//
// Invariants   The wait has no time limit while the member answers, and ends when it is down.
//              A primary that has led, and a replica that has kept running, are never held up.
// Threads      None.
#pragma once

#include "protocols/sentinel/group.h"

namespace banyan::sentinel {

// `info` is about to replace what is known of the peer.
void note_loading(Peer& peer, const Info& info, AwakeInstant now);
// The server could be promoted, and has started with files that cannot be compared yet.
bool is_awaited(const Peer& peer, AwakeInstant now);
// The primary has restarted, and must get no lease until it has been compared with the members.
bool awaits_comparison(const Group& group, AwakeInstant now);
// Logs each wait once.
void report_waits(Group& group, Step& step);

}  // namespace banyan::sentinel
