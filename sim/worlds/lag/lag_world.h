// The world "lag": a group with primary-max-lag loses its primary while its replicas lag.
//
// Goal     No automatic failover loses a write that was acknowledged more than the bound before the
//          last acknowledged write, or before the primary was cut off. While the replicas keep up,
//          no write waits or is refused. Reads always go on, and the group takes writes again when
//          its servers are back.
// Method   A client writes to the primary. Links to the replicas become slow, or are cut, alone or
//          together with an arbiter. Then the primary is killed, loses power, is cut off or
//          restarts empty. The best replica may be out of reach for a while too, or restart, and so
//          may the arbiters that have heard the last floor.
// Threads  None.
#pragma once

#include <cstdint>

#include "base/result.h"

namespace banyan::sim {

struct LagReport {
  std::uint64_t event_hash = 0;
  std::uint64_t refused = 0, lost = 0;  // writes
  bool has_waited = false;              // the failover, for a replica within the bound
};

Result<LagReport> run_lag_world(std::uint64_t seed, bool trace = false);

}  // namespace banyan::sim
