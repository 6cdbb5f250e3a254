// The moves that divide the slots of a cluster evenly, and how many bytes they carry.
//
// Threads   None. measure_slots() waits for the members.
// Failure   A source that cannot be measured counts with all its data for each of its targets.
#pragma once

#include "deploy/view.h"
#include "operations/slot_ranges.h"

namespace banyan::deploy {

struct Move {
  const Seen *source, *target;  // in the view
  operations::SlotRanges slots;
};

// Returns the moves in their order. There are none while a slot or a shard has no primary.
std::vector<Move> moves_of(const View& view);
// Returns the most bytes that these moves may bring to `target`.
std::int64_t arriving_bytes(const std::vector<Move>& moves, const Seen& target);
// Fills in the `slot_bytes` of a primary. It changes nothing on that server.
void measure_slots(Wire& wire, Seen& source);

}  // namespace banyan::deploy
