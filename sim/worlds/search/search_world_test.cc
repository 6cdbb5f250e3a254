#include "sim/worlds/search/search_world.h"

#include <gtest/gtest.h>

#include "base/seeds_for_test.h"

namespace banyan::sim {
namespace {

TEST(SearchWorld, holds_and_the_same_seed_gives_the_same_events) {
  SearchReport sum;
  const Seeds seeds = seeds_for_test(20);
  for (const std::uint64_t seed : seeds) {
    const auto first = run_indexes_world(seed);
    const auto second = runs_twice(seeds) ? run_indexes_world(seed) : first;
    ASSERT_TRUE(first && second) << "dev sim indexes --seed " << seed;
    EXPECT_EQ(first->event_hash, second->event_hash) << "seed " << seed;
    sum.answers += first->answers;
    sum.hits += first->hits;
    sum.errors += first->errors;
    sum.moved_slots += first->moved_slots;
  }
  if (!seeds.is_whole) return;
  EXPECT_GT(sum.answers, sum.errors);
  EXPECT_GT(sum.hits, sum.answers);
  EXPECT_GT(sum.errors, 0U);
  EXPECT_GT(sum.moved_slots, 0U);
}

}  // namespace
}  // namespace banyan::sim
