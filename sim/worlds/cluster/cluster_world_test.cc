#include "sim/worlds/cluster/cluster_world.h"

#include <gtest/gtest.h>

#include "base/seeds_for_test.h"
#include "sim/worlds/cluster/cluster_crowd.h"
#include "sim/worlds/cluster/cluster_redis_gossip.h"

namespace banyan::sim {
namespace {

// `dev sim` runs many more seeds. The world must also contain failovers: without any, all checks
// would hold trivially.
TEST(ClusterWorld, holds_and_the_same_seed_gives_the_same_events) {
  std::uint64_t wins = 0;
  const Seeds seeds = seeds_for_test(10);
  for (const std::uint64_t seed : seeds) {
    const auto first = run_cluster_world(seed);
    const auto second = runs_twice(seeds) ? run_cluster_world(seed) : first;
    ASSERT_TRUE(first && second) << "dev sim cluster --seed " << seed;
    EXPECT_EQ(first->event_hash, second->event_hash) << "seed " << seed;
    wins += first->wins;
  }
  if (!seeds.is_whole) return;
  EXPECT_GT(wins, seeds.count);
}

TEST(ClusterCrowd, replaces_ten_primaries_at_once_and_says_less_than_redis) {
  const auto report = run_crowd(60, 1s);
  ASSERT_TRUE(report);
  EXPECT_LT(report->replaced, 3s);
  EXPECT_LT(report->bytes_per_s, redis_gossip_rate(60, 1s) / 2);
}

// A node pings the other one of its shard five times a second, and answers as often.
TEST(ClusterCrowd, replaces_ten_vanished_primaries_early_with_traffic_only_within_shards) {
  constexpr std::size_t kNodes = 60;
  const auto report = run_crowd(kNodes, 15s, true);
  ASSERT_TRUE(report);
  EXPECT_LT(report->replaced, 4500ms);  // The ten candidates take turns, and split few votes.
  EXPECT_LT(report->messages_per_s, 2 * (kNodes / 5 + 5) + 1);
}

}  // namespace
}  // namespace banyan::sim
