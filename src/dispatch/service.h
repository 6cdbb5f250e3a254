// Service: whether this node serves reads and writes, and why not. It is found by putting a read
// and a write of an imagined client to the checks that real commands pass, without running them.
//
// Invariants   What concerns only some clients or keys does not count: rights, CLIENT DURABILITY,
//              the homes of keys, slots of other nodes.
// Threads      Any worker's, inside the gate.
#pragma once

#include "dispatch/shared.h"

namespace banyan::dispatch {

// Clients are merely delayed by a shorter pause, such as that of a handover.
inline constexpr Duration kShortPauseMax = 1500ms;

// An error is the one that clients get, or else it says what they wait for.
struct Service {
  Result<> reads, writes;
};

Service service_of(const Shared& shared, Instant now);

}  // namespace banyan::dispatch
