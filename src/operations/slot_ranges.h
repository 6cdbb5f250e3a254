// SlotRanges: a set of slots, stored as pairs of the first and the last slot of each range.
//
// Invariants   The ranges that these functions return are sorted and do not overlap.
// Threads      None; pure functions.
#pragma once

#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "topology/slot_map.h"

namespace banyan::operations {

// A key at the target of a SlotCopy. The copy stops when the value of this key changes.
inline constexpr Bytes kCopyKey = topology::SlotMap::kCopyKey;
// Each group of a SlotMap has its own copy of these keys, so they belong to no slot.
inline bool is_own_key(Bytes key) { return topology::is_control_key(key); }

using SlotRanges = std::vector<std::pair<int, int>>;

Result<SlotRanges> read_slots(Bytes text);  // "0-99, 200"
SlotRanges join_slots(SlotRanges ranges);   // merges adjacent ranges
SlotRanges common_slots(const SlotRanges& a, const SlotRanges& b);
SlotRanges slots_without(const SlotRanges& slots, const SlotRanges& removed);
bool has_slot(const SlotRanges& slots, int slot);
int count_slots(const SlotRanges& slots);
// Removes the first `count` slots from `slots` and returns them.
SlotRanges take_slots(SlotRanges& slots, int count);

}  // namespace banyan::operations
