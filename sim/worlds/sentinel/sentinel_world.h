// The Sentinel world: the cores of three to five Sentinels watch a primary and its replicas, which
// are modelled (sentinel_data.h). It checks what SentinelChecker says, and in each phase:
//
//   calm      no role changes
//   trouble   crashes, cuts, freezes, slow and full disks, orders of administrators
//   healed    within 2 × failover_timeout + 20 s all Sentinels agree, and all replicas follow the
//             primary; later only if a Sentinel is in TILT
//   a return  the primary loses power and returns with less, or a stranger gets a server's address:
//             no write is lost that all servers had, and the stranger is left alone
//   a freeze  of the primary, for less than the default timeout: no role changes
//   a cut     of everybody, with the default timeout: no role changes
//   a proxy   of TCP in front of the primary ends: one primary at a time
//   voters    a Sentinel loses its file or is replaced, and another group of the same name gets its
//             address: the groups stay apart, and one Sentinel more may fail
//   a death   the primary dies for good: within down_after + 3 s the best replica takes its place.
//             With the default timeout its machine vanishes, and the lease + 3 s are the limit
//
// Threads   None.
#pragma once

#include "base/result.h"
#include "base/time.h"

namespace banyan::sim {

struct SentinelReport {
  std::uint64_t event_hash = 0;
  std::uint64_t promotions = 0;
  Duration outage{};  // of the death at the end
};

// The error says what went wrong, with what the Sentinels announced.
Result<SentinelReport> run_sentinel_world(std::uint64_t seed, bool trace = false);

}  // namespace banyan::sim
