#include "sim/worlds/clients/dashboard_world.h"

#include <gtest/gtest.h>

#include "base/seeds_for_test.h"

namespace banyan::sim {
namespace {

TEST(DashboardWorld, holds_and_the_same_seed_gives_the_same_events) {
  const std::uint64_t seeds = seeds_for_test(4);
  std::uint64_t moves = 0, last_events = 0;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const auto report = run_dashboard_world(seed);
    ASSERT_TRUE(report) << "dev sim dashboard --seed " << seed << ": " << report.error().describe();
    moves += report->moves;
    last_events = report->events;
  }
  EXPECT_GT(moves, seeds) << "slots move during the trouble, too";
  EXPECT_EQ(run_dashboard_world(seeds)->events, last_events);
}

TEST(DashboardWorld, a_leader_that_wakes_leaves_no_keys_at_a_target_that_was_swept) {
  const auto report = run_dashboard_world(49);
  EXPECT_TRUE(report) << report.error().describe();
}

}  // namespace
}  // namespace banyan::sim
