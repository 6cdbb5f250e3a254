// The world "active": two or three sites that all take writes, made of whole servers, with a
// network that breaks, nodes that crash or freeze, and clocks that jump. A site is one node, a
// primary with a replica that takes over, or a cluster whose slots move.
//
// Goal      When all is well again, all nodes have the same data and nothing is kept. Meanwhile and
//           then, the invariants of active_checker.h hold.
#pragma once

#include <cstdint>

#include "base/result.h"

namespace banyan::sim {

struct ActiveReport {
  std::uint64_t event_hash = 0;
  std::uint64_t written = 0;    // commands that were acknowledged
  std::uint64_t conflicts = 0;  // values that were lost
};

Result<ActiveReport> run_active_world(std::uint64_t seed, bool trace = false);

}  // namespace banyan::sim
