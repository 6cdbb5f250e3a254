// The latest expiry of a hash field.
//
// Invariants   No field expires later, so each command that we write for one is accepted by Banyan,
//              Redis and Valkey. Valkey allows later times, which are lowered where they come in.
// Threads      None.
#pragma once

#include "base/time.h"

namespace banyan::values {

// The limit of Redis's commands, in the year 4199.
inline constexpr UnixMs kFieldExpiryMax = 0x3fffffffffff;

}  // namespace banyan::values
