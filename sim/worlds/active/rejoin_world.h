// The world "rejoin": two to four active sites that lose data and return. A site restarts without
// data, from a snapshot or from its append-only file, fails over, or joins late. Links are cut
// meanwhile, journals may overflow, and clients write as soon as a site lets them.
//
// In the world "last_resort", sites also forget each other, and start from backups without a state.
//
// Goal      The sites agree in the end, and the invariants of rejoin_ledger.h hold. A key that only
//           a backup has does not return as long as one site keeps its data.
#pragma once

#include <cstdint>

#include "base/result.h"

namespace banyan::sim {

// Returns the number of writes that had to survive.
Result<std::size_t> run_rejoin_world(std::uint64_t seed, bool trace = false);
Result<std::size_t> run_last_resort_world(std::uint64_t seed, bool trace = false);

}  // namespace banyan::sim
