#include "sim/worlds/replication/replication_world.h"

#include <gtest/gtest.h>

#include "base/seeds_for_test.h"
#include "sim/worlds/failed_seeds_for_test.h"

namespace banyan::sim {
namespace {

TEST(ReplicationWorld, holds_for_the_seeds_that_once_failed) {
  expect_failed_seeds_to_hold("replication");
}

// `dev sim` runs many more seeds. A world in which nothing is written, or nothing is ever compared,
// would hold too.
TEST(ReplicationWorld, holds_and_the_same_seed_gives_the_same_events) {
  std::uint64_t acknowledged = 0, compared = 0;
  const Seeds seeds = seeds_for_test(10);
  for (const std::uint64_t seed : seeds) {
    const auto first = run_replication_world(seed);
    const auto second = runs_twice(seeds) ? run_replication_world(seed) : first;
    ASSERT_TRUE(first && second) << "dev sim replication --seed " << seed;
    EXPECT_EQ(first->event_hash, second->event_hash) << "seed " << seed;
    EXPECT_EQ(first->acknowledged, second->acknowledged);
    acknowledged += first->acknowledged;
    compared += first->contents_compared;
  }
  if (!seeds.is_whole) return;
  EXPECT_GT(acknowledged, 100 * seeds.count);
  EXPECT_GT(compared, 50 * seeds.count);
}

}  // namespace
}  // namespace banyan::sim
