// DigestWalk: computes a digest of the present data of some slots while the node goes on. Two nodes
// with the same data get the same digest, which is the checksum of data/persist/checksum_format.h.
//
// Threads   The main worker's.
// Failure   Reported to `over`.
#pragma once

#include "node/cluster/slot_migration/chunk_worker.h"
#include "node/storage/abandoned_walks.h"
#include "protocols/cluster/types.h"

namespace banyan::node {

// A walk over these slots, as fast as possible.
RdbWalk::Options walk_options(const cluster::SlotSet& slots);

class DigestWalk {
 public:
  using Over = std::move_only_function<void(Result<std::string>)>;
  // Called alone on the node: the digest is of this moment.
  DigestWalk(Node& node, AbandonedWalks& abandoned, const cluster::SlotSet& slots, Over over);
  ~DigestWalk();

  // Runs a slice; true if it could continue at once.
  bool step(Duration budget) { return walk_->step(worker_, budget); }

 private:
  Worker& worker_;
  AbandonedWalks& abandoned_;
  std::unique_ptr<RdbWalk> walk_;
  ChunkWorker digester_;
};

}  // namespace banyan::node
