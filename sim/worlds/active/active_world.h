// The world "active": two or three sites that all accept writes, made of complete servers. The
// network breaks, nodes crash or freeze, and clocks jump. A site is one node, a primary with a
// replica that takes over, or a cluster whose slots move.
//
// Goal      After the faults have ended, all nodes have the same data and their journals are empty.
//           The invariants of active_checker.h hold throughout the run and at its end.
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
