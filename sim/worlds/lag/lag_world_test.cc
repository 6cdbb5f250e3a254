#include "sim/worlds/lag/lag_world.h"

#include <gtest/gtest.h>

#include "base/seeds_for_test.h"

namespace banyan::sim {
namespace {

TEST(LagWorld, holds_and_the_same_seed_gives_the_same_events) {
  std::uint64_t refused = 0, lost = 0, waits = 0;
  const Seeds seeds = seeds_for_test(20);
  for (const std::uint64_t seed : seeds) {
    const auto first = run_lag_world(seed);
    const auto second = runs_twice(seeds) ? run_lag_world(seed) : first;
    ASSERT_TRUE(first && second) << "dev sim lag --seed " << seed;
    EXPECT_EQ(first->event_hash, second->event_hash) << "seed " << seed;
    refused += first->refused;
    lost += first->lost;
    waits += first->has_waited ? 1 : 0;
  }
  if (!seeds.is_whole) return;
  EXPECT_GT(refused, 0U);
  EXPECT_GT(lost, 0U);
  EXPECT_GT(waits, 0U);
}

}  // namespace
}  // namespace banyan::sim
