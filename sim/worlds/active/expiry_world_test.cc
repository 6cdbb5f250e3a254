#include "sim/worlds/active/expiry_world.h"

#include <gtest/gtest.h>

#include "base/seeds_for_test.h"

namespace banyan::sim {
namespace {

TEST(ExpiryWorld, keeps_exactly_what_was_renewed) {
  std::size_t drops = 0;
  const Seeds seeds = seeds_for_test(10);
  for (const std::uint64_t seed : seeds) {
    const auto run = run_expiry_world(seed);
    ASSERT_TRUE(run) << "dev sim expiry --seed " << seed;
    drops += *run;
  }
  if (!seeds.is_whole) return;
  EXPECT_GT(drops, 3 * seeds.count);
}

}  // namespace
}  // namespace banyan::sim
