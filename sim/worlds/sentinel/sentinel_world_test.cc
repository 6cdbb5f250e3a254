#include "sim/worlds/sentinel/sentinel_world.h"

#include <gtest/gtest.h>

#include "base/seeds_for_test.h"

namespace banyan::sim {
namespace {

// `dev sim` runs many more seeds. The world must also contain promotions: without any, all checks
// would hold trivially.
TEST(SentinelWorld, holds_and_the_same_seed_gives_the_same_events) {
  std::uint64_t promotions = 0;
  const Seeds seeds = seeds_for_test(20);
  for (const std::uint64_t seed : seeds) {
    const auto first = run_sentinel_world(seed);
    const auto second = runs_twice(seeds) ? run_sentinel_world(seed) : first;
    ASSERT_TRUE(first && second) << "dev sim sentinel --seed " << seed;
    EXPECT_EQ(first->event_hash, second->event_hash) << "seed " << seed;
    promotions += first->promotions;
  }
  if (!seeds.is_whole) return;
  EXPECT_GT(promotions, seeds.count);
}

}  // namespace
}  // namespace banyan::sim
