#include "sim/worlds/server/disk_world.h"

#include <gtest/gtest.h>

#include "base/seeds_for_test.h"
#include "base/yield_point.h"

namespace banyan::sim {
namespace {

// `dev sim` runs many more seeds. A world in which nothing is written, no power is cut, or no disk
// fails, would hold too.
TEST(DiskWorld, holds_and_the_same_seed_gives_the_same_events) {
  if (!kYields) GTEST_SKIP() << "with NDEBUG no worker gives way";
  constexpr std::uint64_t kSeeds = seeds_for_test(10);
  std::uint64_t acknowledged = 0;
  unsigned power_cuts = 0, cut_commits = 0, recoveries = 0, failed_rewrites = 0;
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const auto first = run_disk_world(seed);
    ASSERT_TRUE(first) << "dev sim disk --seed " << seed << "\n" << first.error().describe();
    if (seed <= 2) {
      EXPECT_EQ(run_disk_world(seed)->event_hash, first->event_hash);
    }
    acknowledged += first->acknowledged;
    power_cuts += first->power_cuts;
    cut_commits += first->cut_commits;
    recoveries += first->recoveries;
    failed_rewrites += first->failed_rewrites;
  }
  EXPECT_GT(acknowledged, 500 * kSeeds);
  EXPECT_GE(power_cuts, 10 * kSeeds);
  EXPECT_GE(cut_commits, kSeeds);
  EXPECT_GE(recoveries, kSeeds / 2);
  EXPECT_GE(failed_rewrites, kSeeds);
}

}  // namespace
}  // namespace banyan::sim
