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
  const Seeds seeds = seeds_for_test(10);
  std::uint64_t acknowledged = 0;
  unsigned power_cuts = 0, cut_commits = 0, recoveries = 0, failed_rewrites = 0;
  for (const std::uint64_t seed : seeds) {
    const auto first = run_disk_world(seed);
    ASSERT_TRUE(first) << "dev sim disk --seed " << seed << "\n" << first.error().describe();
    if (runs_twice(seeds) && seed <= seeds.first + 1) {
      EXPECT_EQ(run_disk_world(seed)->event_hash, first->event_hash);
    }
    acknowledged += first->acknowledged;
    power_cuts += first->power_cuts;
    cut_commits += first->cut_commits;
    recoveries += first->recoveries;
    failed_rewrites += first->failed_rewrites;
  }
  if (!seeds.is_whole) return;
  EXPECT_GT(acknowledged, 500 * seeds.count);
  EXPECT_GE(power_cuts, 10 * seeds.count);
  EXPECT_GE(cut_commits, seeds.count);
  EXPECT_GE(recoveries, seeds.count / 2);
  EXPECT_GE(failed_rewrites, seeds.count);
}

}  // namespace
}  // namespace banyan::sim
