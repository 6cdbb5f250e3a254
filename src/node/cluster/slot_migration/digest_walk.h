// DigestWalk: computes a digest of the present data of some slots while the node goes on. Two nodes
// with the same data get the same digest.
//
// Threads   The main worker's.
// Failure   Reported to `over`.
#pragma once

#include <vector>

#include "node/cluster/slot_migration/chunk_worker.h"
#include "protocols/cluster/types.h"

namespace banyan::node {

// The length of a slice of a walk, and of the time for others between slices.
inline constexpr Duration kWalkSlice = 200us, kWalkRest = 2 * kWalkSlice;

// A walk over these slots, as fast as possible.
RdbWalk::Options walk_options(const cluster::SlotSet& slots);

// Walks whose result is not needed any more: they must run to their end, but no caller waits for
// it.
class AbandonedWalks {
 public:
  explicit AbandonedWalks(Worker& worker) : worker_(worker) {}
  ~AbandonedWalks() {
    while (step()) {
    }
  }
  void take(std::unique_ptr<RdbWalk> walk) {
    if (walk == nullptr || walk->is_over()) return;
    walk->abandon();
    walks_.push_back(std::move(walk));
  }
  bool empty() const { return walks_.empty(); }
  bool step() {  // true when there is more to do
    for (const auto& walk : walks_) (void)walk->step(worker_, kWalkSlice);
    std::erase_if(walks_, [](const auto& walk) { return walk->is_over(); });
    return !walks_.empty();
  }

 private:
  Worker& worker_;
  std::vector<std::unique_ptr<RdbWalk>> walks_;
};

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
  ChunkWorker<std::string> digester_;
};

}  // namespace banyan::node
