// Health: whether a proxy can serve its clients now.
//
// How it works  Every worker has to respond, and the main worker sends PING to a server of each
//               group. Any reply, even an error, shows that the server is reachable.
// Invariants    A pool is healthy as long as one of its servers replies. Another proxy would not
//               reach the other servers either, so their failure must not make a load balancer move
//               all clients.
// Threads       Only the main loop's thread uses it.
// Failure       A worker or server that does not respond within kTimeout counts as failed.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "programs/proxy/core/worker_context.h"

namespace banyan::proxy {

struct Health {
  static constexpr Duration kTimeout = 2s;

  bool is_healthy = true;
  std::string report = {};  // a line for each pool, and one if a worker hangs
};

// `on_known` is called once. `main` must be the worker of the main loop.
void check_health(WorkerContext& main, std::function<void(const Health&)> on_known);

}  // namespace banyan::proxy
