#include "sim/worlds/server/workers_world.h"

#include <set>

#include <gtest/gtest.h>

#include "base/yield_point.h"
#include "sim/worlds/failed_seeds_for_test.h"

namespace banyan::sim {
namespace {

TEST(WorkersWorld, holds_for_the_seeds_that_once_failed) {
  if (!kYields) GTEST_SKIP() << "with NDEBUG no worker gives way";
  expect_failed_seeds_to_hold("workers");
}

TEST(WorkersWorld, the_same_seed_gives_the_same_events) {
  if (!kYields) GTEST_SKIP() << "with NDEBUG no worker gives way";
  std::set<std::string> plays;
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    const auto first = run_workers_world(seed), second = run_workers_world(seed);
    ASSERT_TRUE(first && second) << "dev sim workers --seed " << seed;
    EXPECT_EQ(first->event_hash, second->event_hash) << "seed " << seed;
    plays.insert(first->play);
  }
  EXPECT_GT(plays.size(), 8U);
}

}  // namespace
}  // namespace banyan::sim
