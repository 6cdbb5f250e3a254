// Scenes: single faults that befall a healthy cluster at the end of the cluster world, each with
// the outcome that it must have. cluster_world.h lists them.
//
// Threads   None.
// Failure   Told to the checker.
#pragma once

#include <functional>

#include "sim/worlds/cluster/cluster_checker.h"

namespace banyan::sim {

// The world, as the scenes use it.
struct ClusterStage {
  Rng& rng;
  const Scheduler& scheduler;
  Wires& wires;
  const ClusterHost::All& hosts;
  ClusterChecker& checker;
  const cluster::Settings& settings;
  HostId& dead;  // the host that is not started again
  std::function<void(const std::string&)> note;
  std::function<void()> moment, heal;
  // Goes on until all nodes agree, and fails with this text if that takes longer.
  std::function<void(const std::string&, Duration)> wait_for;
};

void lose_power(const ClusterStage& stage, ClusterHost& host);
// Returns for how long the slots of the primary that dies in the last scene were not served.
Duration play_scenes(const ClusterStage& stage);

}  // namespace banyan::sim
