// MemoryBudget: how the memory of a server is divided between its data and everything else.
// docs/operation/memory.md explains the formula.
//
// Threads   None; a value.
#pragma once

#include <algorithm>
#include <cstdint>

#include "config/settings.h"

namespace banyan::node {

struct MemoryBudget {
  static constexpr std::int64_t kUnknown = std::int64_t{1} << 55;
  static constexpr std::int64_t kProgramBytes = 32L * 1024 * 1024;

  std::int64_t total = kUnknown;  // for the whole process
  std::int64_t limit = 0;         // for what counts as `maxmemory`; 0: none

  // The data that fit into `total`, and the inverse of that.
  std::int64_t for_data() const { return (total - std::min(kProgramBytes, total / 2)) / 13 * 10; }
  static std::int64_t needed_for(std::int64_t data) { return (data + 9) / 10 * 13 + kProgramBytes; }
  // The data that fit twice, so that no disk is needed.
  std::int64_t for_two_copies() const {
    return (total - total / 8 - std::min(kProgramBytes, total / 2)) / 2 * 100 / 115;
  }
  // What may be allocated beside `used` bytes, so that the program and the waste of the allocator
  // still leave a margin to the guard. It is about zero for a server at its derived limit.
  std::int64_t spare(std::int64_t used) const {
    return (total / 100 * 85 - std::min(kProgramBytes * 3 / 4, total / 4)) / 11 * 10 - used;
  }
  // What data in transit may hold even if nothing is spare.
  std::int64_t transit_min() const { return std::max<std::int64_t>(total / 32, 2L * 1024 * 1024); }
  // What clients and scripts may borrow with `maxmemory-auto`, beside `data` bytes.
  std::int64_t lendable(std::int64_t data) const {
    return std::max(std::min(spare(data), for_two_copies()), total / 8);
  }
};

// The surroundings of a server, in bytes.
struct Machine {
  std::int64_t memory = 0;  // of the machine or the container; 0: unknown
  std::int64_t disk = 0;    // the size of the file system of `dir`; 0: it is not a usable disk
};

inline MemoryBudget memory_budget(const config::Memory& settings, const Machine& machine) {
  // The files of a server, with a rewrite and the data in transit, can reach this multiple.
  constexpr std::int64_t kCopiesOnDisk = 4;
  MemoryBudget budget{.limit = settings.max_bytes};
  for (const std::int64_t bound : {settings.budget_bytes, machine.memory})
    if (bound != 0) budget.total = std::min(budget.total, bound);
  if (!settings.is_automatic || budget.total == MemoryBudget::kUnknown) return budget;
  // Whoever sets `maxmemory` has chosen the disk for it.
  const std::int64_t wanted = settings.max_bytes != 0
                                  ? settings.max_bytes
                                  : std::max(machine.disk / kCopiesOnDisk, budget.for_two_copies());
  budget.limit = std::max<std::int64_t>(std::min(wanted, budget.for_data()), 1);
  return budget;
}

}  // namespace banyan::node
