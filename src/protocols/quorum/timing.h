// The durations that several failover protocols share. Each protocol derives its own durations from
// these where they depend on them, and states with static_assert which of them must be longer.
//
// Threads   Constants.
#pragma once

#include "base/time.h"

namespace banyan::quorum {

// The time between two ticks of a core, and the shorter one while a primary may have just ended.
inline constexpr Duration kTick = 100ms, kUrgentTick = 20ms;
// After this long without a tick, a node forgets what others have said.
inline constexpr Duration kDeaf = 1s;
// By then, a primary whose process has ended is replaced or back.
inline constexpr Duration kReplacedWithin = 1s;

// A replica tries to connect this often, and acknowledges this often.
inline constexpr Duration kReplicaRetry = 1s, kAckPeriod = 1s;
// After a start, every replica that runs has tried to connect by then.
inline constexpr Duration kReplicasKnown = kReplicaRetry + 2 * kTick;
// A restarted primary waits this long for its replicas.
inline constexpr Duration kRestartWait = kReplicasKnown + 3 * kTick;

// After a handover, the first lease is longer by this much. That covers the time until the
// Sentinels are free to grant a new lease and have done so.
inline constexpr Duration kHandoverLeaseMore = 2s;
inline constexpr Duration kLeaseMax = 10s;

static_assert(kUrgentTick < kTick && 2 * kTick < kDeaf, "a late tick must not count as deafness");

}  // namespace banyan::quorum
