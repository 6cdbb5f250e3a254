// Comeback: handles a primary that was down and answers again, before, during or after its
// failover.
//
//   before a replica is promoted   the failover ends, and the primary keeps its role
//   after that                     it becomes a replica as soon as it can be reached
//
// Vocabulary   If a process has ended, its machine *refuses* connections (quorum/refusals.h).
// Invariants   After the end of the primary's process, a replica is promoted only after
//              kRestartMax, and only if the machine still refuses connections when everything else
//              is ready.
// Threads      None.
#pragma once

#include "protocols/quorum/timing.h"
#include "protocols/sentinel/group.h"

namespace banyan::sentinel {

using quorum::kRestartMax;
// For so long a client that asks for the primary may have to wait until it is known.
inline constexpr Duration kAnswerMax = quorum::kReplacedWithin;

// The primary answers again, and has its data.
bool has_returned(const Group& group);
// Checks again, if necessary, before a replica is promoted. False: not known yet, or the primary is
// back.
bool is_gone_for_good(Group& group, Step& step);
// Makes the old primary follow the new one. Call it again and again: while it loads its data it
// takes no orders. True when it was told.
bool stop_old_primary(Group& group, Peer& old, const Address& to, Step& step);
// Which server is the primary will be decided in a moment.
bool is_switching(const Group& group, AwakeInstant now);
// Each moment counts: an old primary may be back, and take writes.
bool must_hurry(const Group& group, AwakeInstant now);

}  // namespace banyan::sentinel
