// Place: what the Env of one node is built from. All of it outlives the Env.
//
// Threads   None.
#pragma once

#include "sim/kernel/clock.h"
#include "sim/kernel/network.h"
#include "sim/kernel/process.h"

namespace banyan::sim {

struct Place {
  NodeId node;
  Scheduler& scheduler;
  Network& network;
  Rng& rng;
  const Faults& faults;
  const NodeClock& clock;
};

}  // namespace banyan::sim
