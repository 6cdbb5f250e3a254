// AbandonedWalks: runs the walks to their end whose result is not needed any more.
//
// Threads   The main worker's.
#pragma once

#include <memory>
#include <vector>

#include "node/storage/rdb_walk.h"

namespace banyan::node {

// The length of a slice of a walk, and of the time for others between slices.
inline constexpr Duration kWalkSlice = 200us, kWalkRest = 2 * kWalkSlice;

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

}  // namespace banyan::node
