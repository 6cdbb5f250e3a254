// The world "quorum": three or five whole servers with repl-ack-mode quorum, clients that read and
// write, and an operator who orders nodes to lead, rightly and wrongly, adds and removes voters,
// and restores backups.
//
// Goal      Nothing that was acknowledged, or shown to a reader, is ever lost; with
//           linearizable-reads, no read is outdated. When all is well again, one node leads, and
//           the others have its data.
// Method    In half of the worlds the disks keep what was confirmed (appendfsync always), and any
//           node may crash at any time. In the others a node loses everything, but only one at a
//           time, and not before the others are complete. The same holds for backups. The
//           configuration files keep the first list of voters.
#pragma once

#include <cstdint>

#include "base/result.h"

namespace banyan::sim {

struct QuorumReport {
  std::uint64_t event_hash = 0;
  std::uint64_t acknowledged = 0;
  std::uint64_t epochs = 0;  // that had a leader
  std::uint64_t changes = 0, restores = 0;
};

Result<QuorumReport> run_quorum_world(std::uint64_t seed, bool trace = false);

}  // namespace banyan::sim
