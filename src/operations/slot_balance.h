// Decides which slots must move so that all groups carry about the same load.
//
// Vocabulary   The *cost* of a slot is its number of keys, its memory, or its CPU or network use.
//              The *load* of a group is the sum of the costs of its slots.
// Invariants   Nothing moves if all loads are within 5 % of the mean. No move raises the highest
//              load, no slot without a cost moves, and a group that has slots keeps at least one.
// Threads      None; a pure function.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "operations/slot_ranges.h"

namespace banyan::operations {

// Groups are identified by their index in the argument of balance_costs().
struct Balance {
  std::vector<SlotRanges> arrivals;         // for each group, the slots that it receives
  std::vector<std::int64_t> before, after;  // the load of each group
  // The heaviest slot, if it alone costs more than a group's share, so that loads remain uneven.
  std::optional<int> too_heavy = {};
};

// `owned` has the slots of each group. `costs` is indexed by slot, and covers all those slots.
Balance balance_costs(const std::vector<SlotRanges>& owned, const std::vector<std::int64_t>& costs);

// Returns the slots that each group must receive so that all have the same number. `owned` begins
// with the groups that have the most, and `spare` are the slots of groups that give up all theirs.
std::vector<SlotRanges> balance_counts(const std::vector<SlotRanges>& owned, SlotRanges spare);

}  // namespace banyan::operations
