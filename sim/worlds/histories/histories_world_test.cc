#include "sim/worlds/histories/histories_world.h"

#include <gtest/gtest.h>

namespace banyan::sim::histories {
namespace {

void expect_to_hold(Bytes name, Bytes events) {
  const std::optional<Setup> setup = Setup::parse(name);
  if (!setup) FAIL() << "no setup is called " << name;
  const Result<> result = replay(*setup, events, false);
  EXPECT_TRUE(result) << result.error().describe();
}

TEST(HistoriesWorld, a_chosen_replica_that_has_restarted_with_less_is_not_promoted) {
  expect_to_hold("sentinel", "write,stop-b,crash-a,crash-c");
}

TEST(HistoriesWorld, a_stale_former_primary_does_not_succeed_the_primary_that_follows_it) {
  expect_to_hold("leases", "crash-a,write,crash-c,start-original-c");
}

TEST(HistoriesWorld, a_cluster_prefers_a_former_primary_with_all_writes_to_a_replica_with_less) {
  expect_to_hold("cluster", "promote-b,crash-c,stop-b,crash-a");
  expect_to_hold("cluster", "promote-b,crash-c,stop-b,stop-a,start-empty-a");
}

TEST(HistoriesWorld, writes_after_a_replayed_flushall_survive_the_second_start) {
  expect_to_hold("sentinel-aof-files", "flush,restart-all,write,blackout");
  expect_to_hold("sentinel-aof-files", "flush,blackout,write,crash-a");
  expect_to_hold("quorum-files", "flush,blackout,write,blackout");
}

TEST(HistoriesWorld, a_restarted_primary_waits_for_a_replica_that_is_loading) {
  expect_to_hold("leases-mixed-loads", "write,crash-all,start-slow-b");
  expect_to_hold("sentinel-loads", "write,stop-b,crash-all,start-slow-b");
}

TEST(HistoriesWorld, saved_keys_survive_a_loss_of_power_after_their_slot_has_moved) {
  expect_to_hold("cluster-slots", "move-and-blackout");
  expect_to_hold("cluster-slots", "move,absence,blackout");
  expect_to_hold("cluster-slots", "move,crash-x");
  expect_to_hold("cluster-slots", "move-by-keys,blackout");
}

TEST(HistoriesWorld, a_declared_restore_prevails_over_newer_copies) {
  expect_to_hold("sentinel-restores", "write,crash-a,restore-a");
  expect_to_hold("cluster-aof-restores", "write,stop-all,restore-plain-a");
  expect_to_hold("quorum-restores", "write,stop-all,restore-plain-b");
}

TEST(HistoriesWorld, no_election_overtakes_a_restore) {
  expect_to_hold("quorum-restores", "write,crash-all,restore-b,start-c");
  expect_to_hold("quorum-restores", "write,crash-all,restore-a,absence");
  expect_to_hold("quorum-restores", "crash-a,write,stop-all,restore-a");
  expect_to_hold("sentinel-restores", "crash-a,restore-plain-a,crash-a");
}

TEST(HistoriesWorld, the_newest_copy_leads_after_all_servers_have_restarted) {
  expect_to_hold("leases-mixed-loads", "write,crash-all,start-slow-a,start-slow-c");
  expect_to_hold("leases-mixed-loads", "write,crash-b,failover,crash-all");
}

TEST(HistoriesWorld, a_torn_record_is_no_copy_of_a_write) {
  expect_to_hold("cluster-mixed-loads", "write,crash-a,crash-all");
}

TEST(HistoriesWorld, a_search_that_runs_out_of_time_does_not_claim_its_depth) {
  EXPECT_EQ(histories::search({}, 3, 0s).depth, 0U);
}

}  // namespace
}  // namespace banyan::sim::histories
