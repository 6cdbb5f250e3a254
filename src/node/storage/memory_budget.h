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
  // Whether a process with `data` bytes can exist at all, without any margin. `program` is what the
  // process takes without any data, or 0 if that is not known.
  bool can_hold(std::int64_t data, std::int64_t program) const {
    if (program == 0) program = std::min(kProgramBytes * 3 / 4, total / 4);
    return data + data / 32 + program <= total;
  }
  // Each arena of the allocator leaves parts of several huge pages unused, which comes to 10 to 30
  // MB. The allocator does not know that they are resident, and so never returns them.
  bool has_room_for_huge_pages() const { return total >= 32 * kProgramBytes; }
  // What data in transit may hold even if nothing is spare.
  std::int64_t transit_min() const { return std::max<std::int64_t>(total / 32, 2L * 1024 * 1024); }
};

// What clients and scripts may borrow with `maxmemory-auto`; 0: any amount.
struct Loans {
  std::int64_t clients = 0;  // all together
  std::int64_t script = 0;   // the interpreter of each worker
  bool operator==(const Loans&) const = default;
};

// Who uses the memory of a server, in bytes.
struct MemoryUse {
  std::int64_t allocated = 0;
  std::int64_t resident = 0;  // without the free pages of the allocator
  std::int64_t clients = 0, interpreters = 0;
};

// Clients and scripts are sure of half each of what the data leave spare. Beyond that, either may
// take what is really free, up to its share of a second copy. A full cache has nothing spare, but
// it evicts keys for its clients, and a script gives its memory back.
inline Loans loans_of(const MemoryBudget& budget, const MemoryUse& use, std::int64_t workers) {
  const std::int64_t most = budget.for_two_copies(), shares = std::max<std::int64_t>(workers, 2);
  const std::int64_t spare = budget.spare(use.allocated - use.clients - use.interpreters);
  const std::int64_t sure = std::max(std::min(spare, most), budget.total / 8);
  const std::int64_t free = budget.total / 100 * 97 - use.resident;
  return {.clients = std::max(sure / 2, std::min(free + use.clients, most / 2)),
          .script = std::max(sure / shares,
                             std::min((free + use.interpreters) / workers, most / shares))};
}

// The surroundings of a server, in bytes.
struct Machine {
  std::int64_t memory = 0;  // of the machine or the container; 0: unknown
  // The room for its files in `dir`, as if they were not compressed; 0: it is not a usable disk.
  std::int64_t disk = 0;
  // With `transfers` it saves nothing, but may have to store a snapshot for a synchronisation.
  enum class Files : std::uint8_t { none, transfers, snapshots, append_only } files = Files::none;
  std::int64_t disk_size = disk;
};

// How many times the data must fit into the room on the disk; 0: the room does not bound them.
// Whoever sets `maxmemory` gets it, unless the next file could not be written beside the last. A
// derived limit leaves a margin besides.
inline double copies_on_disk(const config::Memory& settings, const Machine& machine) {
  const bool is_chosen = settings.max_bytes != 0;
  if (machine.disk == 0) return 0;
  switch (machine.files) {
    case Machine::Files::none:
      return 0;
    case Machine::Files::transfers:
      return is_chosen ? 0 : 1.1;
    case Machine::Files::snapshots:
      return is_chosen ? 2 : 2.2;
    case Machine::Files::append_only:
      return is_chosen ? 3 : 4;
  }
  return 0;
}

inline MemoryBudget memory_budget(const config::Memory& settings, const Machine& machine) {
  MemoryBudget budget{.limit = settings.max_bytes};
  for (const std::int64_t bound : {settings.budget_bytes, machine.memory})
    if (bound != 0) budget.total = std::min(budget.total, bound);
  if (!settings.is_automatic || budget.total == MemoryBudget::kUnknown) return budget;
  // The files of a server, with a rewrite and the data in transit, can reach four times its data.
  std::int64_t by_disk = settings.max_bytes == 0 ? machine.disk_size / 4 : MemoryBudget::kUnknown;
  if (const double copies = copies_on_disk(settings, machine); copies > 0)
    by_disk =
        std::min(by_disk, static_cast<std::int64_t>(static_cast<double>(machine.disk) / copies));
  std::int64_t limit = std::min(budget.for_data(), std::max(by_disk, budget.for_two_copies()));
  if (settings.max_bytes != 0) limit = std::min(limit, settings.max_bytes);
  budget.limit = std::max<std::int64_t>(limit, 1);
  return budget;
}

}  // namespace banyan::node
