// The client world: a Router of the client library in front of servers that fail over, move slots,
// crash and lose messages.
//
// Goal      Every call ends once, by its deadline, with its own reply. A write that may have run
//           is not sent again, and a call that is reported as not run never runs. When the world is
//           healed, every call succeeds.
// Threads   None.
#pragma once

#include "base/result.h"

namespace banyan::sim {

struct ClientReport {
  std::uint64_t event_hash = 0;
  std::uint64_t answered = 0, failed_unrun = 0, failed_perhaps_run = 0, changes = 0;
};

// The seed selects a cluster, a Sentinel group, or a primary with its replicas.
Result<ClientReport> run_client_world(std::uint64_t seed, bool trace = false);

}  // namespace banyan::sim
