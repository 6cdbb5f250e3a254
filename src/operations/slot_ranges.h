// SlotRanges: some slots of a cluster, as pairs of the first and the last one.
//
// Invariants   What these functions return is sorted and without overlaps.
// Threads      None; pure functions.
#pragma once

#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "topology/slot_map.h"

namespace banyan::dashboard {

// At the target of a SlotCopy, which stops when it is changed.
inline constexpr Bytes kCopyKey = topology::SlotMap::kCopyKey;
// Each group of a SlotMap has these for itself: they are in no slot.
inline bool is_own_key(Bytes key) { return topology::is_control_key(key); }

using SlotRanges = std::vector<std::pair<int, int>>;

Result<SlotRanges> read_slots(Bytes text);  // "0-99, 200"
SlotRanges join_slots(SlotRanges ranges);   // neighbours become one
SlotRanges common_slots(const SlotRanges& a, const SlotRanges& b);
bool has_slot(const SlotRanges& slots, int slot);
int count_slots(const SlotRanges& slots);
// Takes the first ones away.
SlotRanges take_slots(SlotRanges& slots, int count);

}  // namespace banyan::dashboard
