// Losses: what the steps would make servers evict, refuse or forget. The core takes such a step
// only if the description allows eviction.
//
// The sizes of slots are estimated from samples, because CLUSTER SLOT-STATS needs a setting that a
// dry run must not change. Memory that the samples do not explain counts against every target, so a
// missed key causes a question and not a loss.
//
// Invariants   A loss follows from the bytes that a server holds or will receive. A server that is
//              full already has none, unless a step leaves it less room.
// Threads      None. measure_moves() waits for the members.
#pragma once

#include "deploy/shape.h"
#include "operations/slot_ranges.h"

namespace banyan::deploy {

using Losses = std::vector<std::string>;  // a sentence for each shard

// The losses through changed settings, and through restarts.
Losses losses_of_settings(const View& view);
// The losses through moving slots. With `counts_on_settings`, the servers are taken to have the
// described memory limit by then, even if theirs is lower.
Losses losses_of_moves(const View& view, bool counts_on_settings);
// Measures the slots that will move, unless they would fit even with all the data of their sources.
// Returns whether it has measured any.
bool measure_moves(Wire& wire, View& view);

// The slots of the shards that have no copy left. The steps give them to the new servers, empty.
operations::SlotRanges lost_slots(const View& view);

Bytes consent_of(const View& view);  // the option or the key that allows losses
// Returns the step that blocks, unless there are no losses or they are allowed.
NextStep refuse_losses(const View& view, const Losses& losses);
// Whether the described settings leave the member less room, or let it evict more.
bool gets_tighter_limit(const View& view, const Seen& member);

}  // namespace banyan::deploy
