// How primary-max-lag is divided between a primary and those who replace it
// (docs/internals/protocols/lag-bound.md).
//
// Vocabulary   The *bound* is the value of that setting. A primary takes writes only while a
//              replica has all that are older than the *tolerated lag*. The *lag floor* is the
//              position in the stream up to which those writes reach. Sentinels and the voters of a
//              cluster learn it from the primary, and promote no replica that is below it. One of
//              them is a *witness* unless it has restarted since it last heard the floor.
// Invariants   The tolerated lag and the age of a floor that the others know are together at most
//              the bound, apart from the time in the network.
// Threads      None; pure functions.
#pragma once

#include "base/time.h"
#include "protocols/quorum/ballot.h"
#include "protocols/quorum/timing.h"

namespace banyan::quorum {

inline constexpr Duration kLagBoundMin = 500ms;

constexpr Duration tolerated_lag(Duration bound) { return bound / 2; }

// The floor is passed on at the first tick after this time has passed since the last one.
constexpr Duration floor_pause(Duration bound) { return bound / 4 - kTick; }

// The primary raises the floor at a tick, and another tick passes it on.
constexpr Duration floor_age_max(Duration bound) { return floor_pause(bound) + 2 * kTick; }
static_assert(tolerated_lag(kLagBoundMin) + floor_age_max(kLagBoundMin) <= kLagBoundMin,
              "a replica at the last known floor must be within the bound");
static_assert(tolerated_lag(kLagBoundMin) > 2 * kTick,
              "a replica must have time to confirm the writes of the last tick");

// Only a majority is sure to have heard the last floor. So many witnesses include one of them.
constexpr std::size_t witnesses_needed(std::size_t voters) { return voters - majority(voters) + 1; }

}  // namespace banyan::quorum
