// The world "expiry": two to four active sites whose keys expire during outages. Clients renew keys
// in one site and write to the expired copies in others. Meanwhile links are cut for longer than
// the lifetimes, sites restart or reach maxmemory, and journals may overflow.
//
// Goal      The sites agree in the end, and the invariants of expiry_ledger.h hold.
#pragma once

#include <cstdint>

#include "base/result.h"

namespace banyan::sim {

// Returns how often a site was found without data that another one had renewed.
Result<std::size_t> run_expiry_world(std::uint64_t seed, bool trace = false);

}  // namespace banyan::sim
