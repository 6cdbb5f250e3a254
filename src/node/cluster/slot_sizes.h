// SlotSizes: how much memory the keys of each slot take, with their values on disk. A walk through
// all keys, which takes a hundredth of the worker's time, measures it again and again. So a figure
// is as old as a round: half a minute per million keys.
//
// Threads   The main worker's.
#pragma once

#include <vector>

#include "node/node.h"
#include "protocols/cluster/types.h"

namespace banyan::node {

class SlotSizes {
 public:
  explicit SlotSizes(Node& node) : node_(node) {}

  void step();  // at each tick
  std::uint64_t bytes(cluster::Slot slot) const { return bytes_.empty() ? 0 : bytes_[slot]; }

 private:
  static constexpr Duration kSlice = 1ms;

  void look();  // at some buckets

  Node& node_;
  std::vector<std::uint64_t> bytes_;  // by slot; none before the first step
  // The position of the walk, and its result for this slot so far.
  cluster::Slot slot_ = 0;
  unsigned database_ = 0;
  std::uint32_t bucket_ = 0;
  std::uint64_t sum_ = 0;
};

}  // namespace banyan::node
