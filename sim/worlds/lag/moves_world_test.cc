#include "sim/worlds/lag/moves_world.h"

#include <gtest/gtest.h>

#include "base/seeds_for_test.h"

namespace banyan::sim {
namespace {

TEST(MovesWorld, holds_and_the_same_seed_gives_the_same_events) {
  std::uint64_t moved = 0, stopped = 0;
  const Seeds seeds = seeds_for_test(20);
  for (const std::uint64_t seed : seeds) {
    const auto first = run_moves_world(seed);
    const auto second = runs_twice(seeds) ? run_moves_world(seed) : first;
    ASSERT_TRUE(first && second) << "dev sim moves --seed " << seed;
    EXPECT_EQ(first->event_hash, second->event_hash) << "seed " << seed;
    ++(first->has_moved ? moved : stopped);
  }
  if (!seeds.is_whole) return;
  EXPECT_GT(moved, 0U);
  EXPECT_GT(stopped, 0U);
}

}  // namespace
}  // namespace banyan::sim
