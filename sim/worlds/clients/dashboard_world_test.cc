#include "sim/worlds/clients/dashboard_world.h"

#include <gtest/gtest.h>

#include "base/seeds_for_test.h"

namespace banyan::sim {
namespace {

TEST(DashboardWorld, holds_and_the_same_seed_gives_the_same_events) {
  const Seeds seeds = seeds_for_test(4);
  std::uint64_t moves = 0, last_events = 0;
  for (const std::uint64_t seed : seeds) {
    const auto report = run_dashboard_world(seed);
    ASSERT_TRUE(report) << "dev sim dashboard --seed " << seed << ": " << report.error().describe();
    moves += report->moves;
    last_events = report->events;
  }
  EXPECT_EQ(run_dashboard_world(seeds.first + seeds.count - 1)->events, last_events);
  if (!seeds.is_whole) return;
  EXPECT_GT(moves, seeds.count) << "slots move during the trouble, too";
}

TEST(DashboardWorld, a_leader_that_wakes_leaves_no_keys_at_a_target_that_was_swept) {
  const auto report = run_dashboard_world(49);
  EXPECT_TRUE(report) << report.error().describe();
}

}  // namespace
}  // namespace banyan::sim
