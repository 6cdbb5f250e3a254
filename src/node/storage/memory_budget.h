// MemoryBudget: the limits that follow from `maxmemory` and `maxmemory-auto`. docs/memory.md
// explains the formula.
//
// Threads   None; a value.
#pragma once

#include <algorithm>
#include <cstdint>

#include "config/settings.h"

namespace banyan::node {

struct MemoryBudget {
  std::int64_t limit = 0;                // for what counts as `maxmemory`; 0: none
  std::int64_t replica_lag = INT64_MAX;  // the most that the log may hold for replicas that lag
  std::int64_t second_copy = 0;          // the room that clients and scripts may borrow; 0: unknown
};

// `total` is the memory of the machine or the container.
inline MemoryBudget memory_budget(const config::Memory& settings, std::int64_t total) {
  constexpr std::int64_t kProgramBytes = 32 * 1024 * 1024;
  constexpr std::int64_t kCopies = 2, kResidentPercent = 115;
  if (!settings.is_automatic || total == 0) return {.limit = settings.max_bytes};
  const std::int64_t replica_lag = total / 8;
  const std::int64_t for_data = total - replica_lag - std::min(kProgramBytes, total / 2);
  const std::int64_t derived = for_data / kCopies * 100 / kResidentPercent;
  return {.limit = settings.max_bytes == 0 ? derived : std::min(derived, settings.max_bytes),
          .replica_lag = replica_lag,
          .second_copy = derived};
}

}  // namespace banyan::node
