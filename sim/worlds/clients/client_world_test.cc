#include "sim/worlds/clients/client_world.h"

#include <gtest/gtest.h>

#include "base/seeds_for_test.h"

namespace banyan::sim {
namespace {

TEST(ClientWorld, holds_and_the_same_seed_gives_the_same_events) {
  ClientReport all;
  const Seeds seeds = seeds_for_test(12);
  for (const std::uint64_t seed : seeds) {
    const auto first = run_client_world(seed);
    const auto second = runs_twice(seeds) ? run_client_world(seed) : first;
    ASSERT_TRUE(first && second) << "dev sim client --seed " << seed << ": "
                                 << first.error().describe();
    EXPECT_EQ(first->event_hash, second->event_hash) << "seed " << seed;
    all.answered += first->answered;
    all.failed_unrun += first->failed_unrun;
    all.failed_perhaps_run += first->failed_perhaps_run;
    all.changes += first->changes;
  }
  if (!seeds.is_whole) return;
  EXPECT_GT(all.answered, 1000U);
  EXPECT_GT(all.failed_unrun, 0U);
  EXPECT_GT(all.failed_perhaps_run, 0U);
  EXPECT_GT(all.changes, 10U);
}

}  // namespace
}  // namespace banyan::sim
