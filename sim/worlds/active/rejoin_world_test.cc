#include "sim/worlds/active/rejoin_world.h"

#include <gtest/gtest.h>

#include "base/seeds_for_test.h"
#include "sim/worlds/failed_seeds_for_test.h"

namespace banyan::sim {
namespace {

TEST(RejoinWorld, keeps_each_write_once) {
  std::size_t owed = 0;
  const Seeds seeds = seeds_for_test(8);
  for (const std::uint64_t seed : seeds) {
    const auto run = run_rejoin_world(seed);
    ASSERT_TRUE(run) << "dev sim rejoin --seed " << seed;
    owed += *run;
  }
  if (!seeds.is_whole) return;
  EXPECT_GT(owed, 50 * seeds.count);
}

TEST(LastResortWorld, keeps_or_saves_each_write_of_sites_that_are_forgotten_or_rebuilt) {
  for (const std::uint64_t seed : seeds_for_test(8))
    ASSERT_TRUE(run_last_resort_world(seed)) << "dev sim last_resort --seed " << seed;
}

TEST(RejoinWorld, holds_for_the_seeds_that_once_failed) { expect_failed_seeds_to_hold("rejoin"); }

}  // namespace
}  // namespace banyan::sim
