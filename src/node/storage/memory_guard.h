// MemoryGuard: with `maxmemory-auto` or `memory-budget`, keeps the resident memory of the process
// within the budget. The limit on the data is not enough for that while the allocator holds many
// free or half-empty pages. docs/operation/memory.md lists the steps.
//
// Vocabulary   Memory is *short* above 90 % of the budget, and *exhausted* above 95 %: writes
//              that need memory are then refused. The *reduction* is how much lower the limit on
//              the data is for the time being.
// Cost         The further the process is from the limit, the more rarely its size is read.
// Threads      look() and the figures: any worker. set_total(): alone on the node. The rest: the
//              main worker.
#pragma once

#include <atomic>

#include "node/node.h"

namespace banyan::node {

class MemoryGuard {
 public:
  explicit MemoryGuard(Node& node) : node_(node) {}

  // `total` is the budget, and `limit` that for the data. 0 turns the guard off.
  void set_total(std::int64_t total, std::int64_t limit);
  // Reads the size of the process if that is due. `loop` is the caller's.
  void look(const Loop& loop);
  void tick();

  bool is_on() const { return total_ != 0; }
  bool is_short() const { return percent_ >= kShortPercent; }
  bool is_exhausted() const { return is_exhausted_; }
  // What was resident at the last look, without the pages that the allocator has free.
  std::int64_t occupied_bytes() const { return occupied_bytes_; }
  std::int64_t reduction() const { return reduction_; }

 private:
  static constexpr int kPurgePercent = 80, kShortPercent = 90, kExhaustedPercent = 95;

  std::int64_t measure();
  std::int64_t transit_bytes() const;
  void relieve();

  Node& node_;
  std::int64_t total_ = 0, limit_ = 0;
  std::atomic<Instant> next_look_{};
  std::atomic<std::int64_t> percent_ = 0, reduction_ = 0, occupied_bytes_ = 0;
  std::atomic<bool> is_exhausted_ = false;
  Instant next_warning_{};
};

}  // namespace banyan::node
