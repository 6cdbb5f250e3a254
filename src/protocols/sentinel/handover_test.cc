// What a coordinated failover needs from the servers, and does for their clients.
#include "protocols/sentinel/group_for_test.h"

namespace banyan::sentinel {
namespace {

struct CoordinatedFailover : GroupForTest {
  Result<> hand_over() {
    Result<> result;
    tell([&](Actions& out) { result = core.fail_over("g", Manner::coordinated, now, out); });
    return result;
  }
};

TEST_F(CoordinatedFailover, the_clients_of_the_old_primary_are_disconnected_a_moment_later) {
  servers["r2"].priority = 0;
  run_for(5s);
  ASSERT_TRUE(hand_over());
  run_for(300ms);
  ASSERT_TRUE(was_sent("p", "FAILOVER TO r1"));
  servers["r1"].is_replica = false;
  servers["p"] = {.follows = "r1"};
  run_for(200ms);
  ASSERT_EQ(group().current_primary().host, "r1");
  EXPECT_FALSE(was_sent("p", "CLIENT KILL"));
  run_for(2s);
  EXPECT_TRUE(was_sent("p", "CLIENT KILL TYPE normal"));
}

TEST_F(CoordinatedFailover, a_replica_that_can_search_goes_before_a_better_priority) {
  servers["r1"].priority = 1;
  servers["r1"].more = "reads_refusal:INDEXING This server cannot search\r\n";
  run_for(5s);
  ASSERT_TRUE(hand_over());
  run_for(500ms);
  EXPECT_TRUE(was_sent("p", "FAILOVER TO r2"));
}

TEST_F(CoordinatedFailover, the_primary_is_told_the_name_by_which_it_knows_the_replica) {
  ips["r1"] = "10.0.0.2";
  servers["r2"].priority = 0;
  servers["p"].more = "slave0:ip=r1,port=6379,state=online,offset=100,lag=0\r\n";
  Configuration general = configuration();
  general.announces_hostnames = false;
  tell([&](Actions& out) { core.configure(general, now, out); });
  run_for(5s);
  ASSERT_TRUE(hand_over());
  run_for(500ms);
  EXPECT_TRUE(was_sent("p", "FAILOVER TO r1 6379"));
}

TEST_F(CoordinatedFailover, a_missing_permission_is_named_until_it_is_granted) {
  const GroupOption user{"auth-user", {"watcher"}};
  tell([&](Actions& out) { ASSERT_TRUE(core.set("g", std::span(&user, 1), now, out)); });
  forbidden.insert("FAILOVER");
  run_for(5s);
  EXPECT_TRUE(text_of("+missing-permission").ends_with("+failover"));
  const Result<> refused = hand_over();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().text(),
            "The user watcher lacks the permission +failover on the primary");
  forbidden.clear();
  run_for(11s);
  EXPECT_TRUE(hand_over());
}

struct PlainFailover : GroupForTest {
  PlainFailover() {
    servers["p"].more = "slave0:ip=r1,port=6379,state=online\r\n";
    servers["r2"].priority = 200;
    const GroupOption patience{"down-after-milliseconds", {"30000"}};
    tell([&](Actions& out) { EXPECT_TRUE(core.set("g", std::span(&patience, 1), now, out)); });
    run_for(5500ms);
  }
  bool order(Manner manner = Manner::plain) {
    bool is_taken = false;
    tell([&](Actions& out) { is_taken = core.fail_over("g", manner, now, out).has_value(); });
    run_for(300ms);
    return is_taken;
  }
  bool was_forced() const { return was_sent("r1", "SLAVEOF NO") || was_sent("r2", "SLAVEOF NO"); }
  void expect_forced_within(Duration length) {
    run_for(length);
    EXPECT_TRUE(was_forced());
    EXPECT_EQ(text_of("+switch-master"), "g p 6379 r1 6379");
    EXPECT_EQ(times_logged("without a handover"), 1);
  }
};

TEST_F(PlainFailover, is_a_handover_also_without_a_majority) {
  kill("s1");
  kill("s2");
  ASSERT_TRUE(order());
  run_for(1s);
  ASSERT_TRUE(was_sent("p", "FAILOVER TO r1"));
  servers["r1"].is_replica = false;
  servers["p"] = {.follows = "r1"};
  run_for(2s);
  EXPECT_TRUE(heard("+failover-end") && heard("+switch-master"));
  EXPECT_FALSE(was_forced());
}

TEST_F(PlainFailover, passes_over_a_replica_of_a_replica) {
  servers["r1"].follows = "r2";
  ASSERT_TRUE(order());
  EXPECT_TRUE(was_sent("p", "FAILOVER TO r2"));
  EXPECT_FALSE(was_sent("p", "FAILOVER TO r1"));
}

TEST_F(PlainFailover, is_forced_if_the_primary_lacks_the_command) {
  refusals = {"FAILOVER"};
  refusal = "ERR unknown command 'FAILOVER'";
  ASSERT_TRUE(order());
  expect_forced_within(1s);
}

TEST_F(PlainFailover, is_forced_if_the_primary_is_loading) {
  servers["p"].more = "loading:1\r\n";
  ASSERT_TRUE(order());
  expect_forced_within(1s);
}

TEST_F(PlainFailover, leaves_no_order_for_a_primary_that_hangs) {
  silent.insert("p");
  ASSERT_TRUE(order());
  EXPECT_FALSE(was_forced());
  expect_forced_within(3s);
  EXPECT_FALSE(was_sent("p", "FAILOVER"));
}

TEST_F(PlainFailover, is_forced_if_the_primary_hangs_after_its_order) {
  ASSERT_TRUE(order());
  silent.insert("p");
  expect_forced_within(4s);
}

TEST_F(PlainFailover, is_forced_if_the_primary_dies_after_its_order) {
  ASSERT_TRUE(order());
  end_process("p");
  servers["r2"].is_link_up = true;  // as soon as it follows r1
  expect_forced_within(2s);
}

TEST_F(PlainFailover, is_forced_if_the_primary_has_had_to_take_its_role_back) {
  ASSERT_TRUE(order());
  servers["p"].replid = id('2');
  expect_forced_within(3s);
}

TEST_F(PlainFailover, completes_the_handover_of_a_primary_that_cannot_reach_the_replica) {
  ASSERT_TRUE(order());
  servers["p"] = {.follows = "r1", .more = "master_failover_state:failover-in-progress\r\n"};
  expect_forced_within(8s);
  EXPECT_TRUE(was_sent("p", "FAILOVER ABORT") && was_sent("p", "SLAVEOF r1"));
}

TEST_F(PlainFailover, is_cancelled_if_the_replica_does_not_catch_up) {
  ASSERT_TRUE(order());
  commands.clear();
  run_for(5s);
  EXPECT_FALSE(was_sent("p", "PUBLISH")) << "the paused primary would seem to hang";
  run_for(5s);
  EXPECT_TRUE(heard("-failover-abort-slave-timeout"));
  EXPECT_EQ(times_logged("SENTINEL FAILOVER g FORCE"), 1);
  EXPECT_FALSE(was_forced());
}

TEST_F(PlainFailover, needs_force_if_no_replica_is_connected_to_a_working_primary) {
  servers["r1"].is_link_up = servers["r2"].is_link_up = false;
  run_for(11s);
  EXPECT_FALSE(order());
  EXPECT_TRUE(order(Manner::forced));
  EXPECT_TRUE(was_forced());
}

TEST_F(PlainFailover, asks_again_for_a_while_if_the_replica_is_not_online) {
  refusals = {"FAILOVER"};
  refusal = "ERR FAILOVER target replica is not online.";
  ASSERT_TRUE(order());
  commands.clear();
  run_for(10s);
  EXPECT_TRUE(was_sent("p", "FAILOVER TO r1"));
  EXPECT_TRUE(heard("-failover-abort-refused"));
  EXPECT_FALSE(was_forced());
}

TEST_F(PlainFailover, repeats_its_order_if_only_the_connection_has_ended) {
  ASSERT_TRUE(order());
  commands.clear();
  break_links("p");
  run_for(1s);
  EXPECT_TRUE(was_sent("p", "FAILOVER TO r1"));
  EXPECT_FALSE(was_forced());
}

TEST_F(PlainFailover, chooses_another_replica_if_the_first_one_dies) {
  ASSERT_TRUE(order());
  end_process("r1");
  run_for(7s);
  EXPECT_TRUE(was_sent("p", "FAILOVER TO r2"));
}

TEST_F(PlainFailover, promotes_a_restarted_replica_when_the_primary_is_gone) {
  servers["r1"].more = "replica_only_loaded:1\r\n";
  end_process("r2");
  end_process("p");
  run_for(3s);
  ASSERT_FALSE(was_forced());
  ASSERT_TRUE(order());
  expect_forced_within(1s);
}

}  // namespace
}  // namespace banyan::sentinel
