// The workers world: a node whose workers take turns as the seed decides, clients that check one
// promise after the other (workers_scene.h), and others that keep the workers busy.
//
// Threads   None. Needs a build without NDEBUG: see base/yield_point.h.
#pragma once

#include "base/result.h"
#include "base/time.h"

namespace banyan::sim {

struct WorkersReport {
  std::uint64_t event_hash = 0;
  const char* play = "";
};

// The error says what went wrong, with the nodes' logs.
Result<WorkersReport> run_workers_world(std::uint64_t seed, bool trace = false);

}  // namespace banyan::sim
