// Rounds: how long a candidate waits for votes before it starts another round, in a new epoch.
//
// Vocabulary   The *place* of a candidate is its rank among all possible candidates, which each of
//              them can compute by itself.
// Invariants   Each round is longer than the last, and candidates of different places wait for
//              different times, so that equal candidates do not split the votes again and again.
// Threads      None.
#pragma once

#include <algorithm>

#include "base/rng.h"
#include "base/time.h"
#include "protocols/quorum/timing.h"

namespace banyan::quorum {

inline constexpr Duration kRoundMin = 500ms;
inline constexpr int kRoundDoublings = 4;
inline constexpr Duration kStagger = kTick;
static_assert(2 * kStagger < kRoundMin, "the next candidates must stand within a round");

inline Duration place_delay(std::size_t place, Rng& rng) {
  const Duration jitter{rng.between(0, kStagger.count())};
  return static_cast<std::int64_t>(place) * kStagger + jitter;
}

inline Duration round_length(int round, std::size_t place, Rng& rng) {
  return kRoundMin * (1 << std::min(round, kRoundDoublings)) + place_delay(place, rng);
}

}  // namespace banyan::quorum
