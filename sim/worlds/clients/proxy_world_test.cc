#include "sim/worlds/clients/proxy_world.h"

#include <gtest/gtest.h>

#include "base/seeds_for_test.h"
#include "sim/worlds/failed_seeds_for_test.h"

namespace banyan::sim {
namespace {

TEST(ProxyWorld, holds_and_the_same_seed_gives_the_same_events) {
  ProxyReport all;
  const Seeds seeds = seeds_for_test(12);
  for (const std::uint64_t seed : seeds) {
    const auto first = run_proxy_world(seed);
    const auto second = runs_twice(seeds) ? run_proxy_world(seed) : first;
    ASSERT_TRUE(first && second) << "dev sim proxy --seed " << seed << ": "
                                 << first.error().describe();
    EXPECT_EQ(first->event_hash, second->event_hash) << "seed " << seed;
    all.answered += first->answered;
    all.refused += first->refused;
    all.changes += first->changes;
  }
  if (!seeds.is_whole) return;
  EXPECT_GT(all.answered, 1000U);
  EXPECT_GT(all.refused, 0U);
  EXPECT_GT(all.changes, 10U);
}

TEST(ProxyWorld, holds_for_the_seeds_that_once_failed) { expect_failed_seeds_to_hold("proxy"); }

}  // namespace
}  // namespace banyan::sim
