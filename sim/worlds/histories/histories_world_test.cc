#include "sim/worlds/histories/histories_world.h"

#include <gtest/gtest.h>

namespace banyan::sim::histories {
namespace {

void expect_to_hold(Mode mode, Bytes events) {
  const Result<> result = replay(mode, events, false);
  EXPECT_TRUE(result) << result.error().describe();
}

TEST(HistoriesWorld, a_chosen_replica_that_has_restarted_with_less_is_not_promoted) {
  expect_to_hold(Mode::sentinel, "write,stop-b,crash-a,crash-c");
}

TEST(HistoriesWorld, a_stale_former_primary_does_not_succeed_the_primary_that_follows_it) {
  expect_to_hold(Mode::leases, "crash-a,write,crash-c,start-original-c");
}

TEST(HistoriesWorld, a_cluster_prefers_a_former_primary_with_all_writes_to_a_replica_with_less) {
  expect_to_hold(Mode::cluster, "promote-b,crash-c,stop-b,crash-a");
  expect_to_hold(Mode::cluster, "promote-b,crash-c,stop-b,stop-a,start-empty-a");
}

}  // namespace
}  // namespace banyan::sim::histories
