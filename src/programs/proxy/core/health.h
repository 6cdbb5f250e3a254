// Health: whether a proxy can serve its clients now.
//
// How it works  Every worker has to answer, and the main one asks a server of each group for a
//               PING. What a server answers does not matter: it is there.
// Invariants    A pool is well as long as one of its servers answers: another proxy would not reach
//               the others either, so a load balancer must not move all clients for one of them.
// Threads       The main loop's.
// Failure       What is silent for kPatience counts as gone.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "programs/proxy/core/worker_context.h"

namespace banyan::proxy {

struct Health {
  static constexpr Duration kPatience = 2s;

  bool is_well = true;
  std::string report = {};  // a line for each pool, and for workers that hang
};

// `on_known` is called once. Requires: `main` is the worker of the main loop.
void check_health(WorkerContext& main, std::function<void(const Health&)> on_known);

}  // namespace banyan::proxy
