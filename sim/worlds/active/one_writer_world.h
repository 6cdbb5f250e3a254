// The world "one_writer": two to four active sites, some of which have a client that writes keys of
// all types which no other client writes. Links are cut for longer than the lifetimes, sites crash,
// lose their disks or fail over, journals may overflow, and the clocks may differ by seconds.
//
// Goal      After each round of troubles, the invariants of one_writer.h hold.
#pragma once

#include <cstdint>

#include "base/result.h"

namespace banyan::sim {

// Returns the number of keys that were compared with a plain server.
Result<std::uint64_t> run_one_writer_world(std::uint64_t seed, bool trace = false);

}  // namespace banyan::sim
