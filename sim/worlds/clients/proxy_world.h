// The proxy world: clients that send pipelines through banyan-proxy to servers that fail over, move
// slots, crash and lose messages. Some requests are MGET and MSET with keys of several slots.
//
// Goal      Each request of a client has one reply, its own, in the order of the requests. No write
//           runs twice. In a cluster, the writes of a connection to a slot run in their order,
//           even if the slot moves. If reads go to replicas, a client sees its own writes, and
//           all writes that were acknowledged longer ago than the maximum lag. After the faults
//           have ended, every request succeeds.
// Threads   None.
#pragma once

#include "base/result.h"

namespace banyan::sim {

struct ProxyReport {
  std::uint64_t event_hash = 0;
  std::uint64_t answered = 0, refused = 0, changes = 0;
};

// The number of the seed selects a cluster, a Sentinel group or a primary with its replicas.
Result<ProxyReport> run_proxy_world(std::uint64_t seed, bool trace = false);

}  // namespace banyan::sim
