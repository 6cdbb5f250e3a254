// The world "moves": a slot with old keys moves to a shard with primary-max-lag, atomically or key
// by key.
//
// Goal     No failover of the target loses one of these keys, however its replicas lag. A move over
//          slow links ends, and the target's own clients never wait for it. A promoted replica of
//          the source has no keys of the slot.
// Method   Each seed plays one of three scenes, one for each goal. The target's replicas have
//          different priorities, and some may not lead. Their links become slow or are cut. The
//          primary dies during the move or soon after it, and its best replica may be out of reach
//          for a while too.
// Threads  None.
#pragma once

#include <cstdint>

#include "base/result.h"

namespace banyan::sim {

struct MovesReport {
  std::uint64_t event_hash = 0;
  bool has_moved = false;  // the whole slot
};

Result<MovesReport> run_moves_world(std::uint64_t seed, bool trace = false);

}  // namespace banyan::sim
