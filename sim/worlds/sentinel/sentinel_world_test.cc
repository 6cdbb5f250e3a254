#include "sim/worlds/sentinel/sentinel_world.h"

#include <gtest/gtest.h>

#include "base/seeds_for_test.h"

namespace banyan::sim {
namespace {

// `dev sim` runs many more seeds. The world must also contain promotions: without any, all checks
// would hold trivially.
TEST(SentinelWorld, holds_and_the_same_seed_gives_the_same_events) {
  std::uint64_t promotions = 0;
  constexpr std::uint64_t kSeeds = seeds_for_test(20);
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const auto first = run_sentinel_world(seed), second = run_sentinel_world(seed);
    ASSERT_TRUE(first && second) << "dev sim sentinel --seed " << seed;
    EXPECT_EQ(first->event_hash, second->event_hash) << "seed " << seed;
    promotions += first->promotions;
  }
  EXPECT_GT(promotions, kSeeds);
}

}  // namespace
}  // namespace banyan::sim
