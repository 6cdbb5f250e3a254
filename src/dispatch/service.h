// Service: whether this node serves reads and writes, and if not, why. To find out, a read and a
// write of a fictitious client go through the same checks as real commands, without being run.
//
// Invariants   Restrictions that affect only some clients or keys are ignored. These are rights,
//              CLIENT DURABILITY, the home sites of keys, and slots of other nodes.
// Threads      Any worker's, inside the gate.
#pragma once

#include "dispatch/shared.h"

namespace banyan::dispatch {

// A pause shorter than this, such as that of a handover, only delays clients and does not count.
inline constexpr Duration kShortPauseMax = 1500ms;

// Each error is the one that clients would get, or else it describes what they would wait for.
struct Service {
  Result<> reads, writes;
};

Service service_of(const Shared& shared, Instant now);

}  // namespace banyan::dispatch
