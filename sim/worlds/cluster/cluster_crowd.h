// A crowd: only the cores of hundreds of nodes that know each other. It measures how long they take
// to replace ten primaries that die at once, and what their gossip costs.
//
// Every message takes a millisecond, and so does every disk write. Replicas have all data. The dead
// machines are gone, so their connections are not closed.
//
// Threads   None.
#pragma once

#include <cstddef>
#include <string>

#include "base/result.h"
#include "base/time.h"

namespace banyan::sim {

struct CrowdReport {
  std::size_t nodes = 0;
  Duration node_timeout{};
  Duration agreed{};    // from the deaths until every node knows that they all have failed
  Duration replaced{};  // ... until all their slots are served
  double bytes_per_s = 0, messages_per_s = 0;  // that each node sends while all is calm
};

// Half of the nodes are primaries, with one replica each. The error names the primaries that were
// not replaced.
// `watches`: as cluster::Settings::watches.
Result<CrowdReport> run_crowd(std::size_t nodes, Duration node_timeout, bool watches = false);

// Beside what the gossip of as many nodes costs by Redis's rules.
std::string describe(const CrowdReport& report);

}  // namespace banyan::sim
