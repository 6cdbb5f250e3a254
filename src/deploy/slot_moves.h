// The moves that give new shards their share of the slots and empty the shards that leave, and how
// many bytes they carry.
//
// Invariants   No slot moves between two shards that stay and have been filled, because a person or
//              the balancer may have put it where it is.
// Threads      None. measure_slots() waits for the members.
// Failure      A source that cannot be measured counts with all its data for each of its targets.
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
// Returns what Description::filled_shards must be from now on. The platform keeps it before it
// takes a step, and sets it to the number of shards when the servers are as described.
int filled_shards(const View& view);
Wire::Call call_for(const Move& move);
// Returns null unless a move from this server has failed in the last few seconds.
const Export* recently_failed_export(const Seen& source);
// Returns the bytes that these moves bring to `target`. Of the memory that the samples of a source
// do not explain, it includes the largest amount. That covers the next move, and the caller asks
// again before each. The sum of these amounts would forbid a large cluster to add a shard.
std::int64_t arriving_bytes(const std::vector<Move>& moves, const Seen& target);
// Fills in the `slot_bytes` of a primary. It changes nothing on that server.
void measure_slots(Wire& wire, Seen& source);

}  // namespace banyan::deploy
