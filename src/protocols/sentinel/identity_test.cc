#include "protocols/sentinel/identity.h"

#include "protocols/sentinel/histories_for_test.h"

namespace banyan::sentinel {
namespace {

TEST_F(IdentityTest, a_stranger_in_a_replicas_place_gets_no_order_and_no_hello) {
  begin();
  replace("r2", history('b', '2'), kKeys);
  speak_for(60s);
  EXPECT_TRUE(heard("+stranger"));
  EXPECT_FALSE(was_sent("r2", "SLAVEOF") || was_sent("r2", "PUBLISH"));
  servers["r2"].is_replica = true;  // an administrator wants it
  servers["r2"].follows = "p";
  speak_for(3s);
  EXPECT_TRUE(heard("-stranger"));
}

TEST_F(IdentityTest, a_stranger_in_the_primarys_place_is_replaced_and_left_alone) {
  begin();
  replace("p", history('b', '2', 9), kKeys);
  speak_for(60s);
  EXPECT_NE(group().primary.address.host, "p");
  EXPECT_FALSE(was_sent("p", "SLAVEOF"));
}

TEST_F(IdentityTest, a_stranger_is_recognised_right_after_the_groups_first_write) {
  for (auto& [host, server] : servers) {
    server.run_id = host;
    server.replid = history('a', '1', 1);
  }
  speak_for(3s);
  for (auto& [host, server] : servers) server.more = kKeys;
  silent = {"r1", "r2"};
  replace("p", history('b', '2', 9), kKeys);
  while (!heard("+reboot") && now < Instant(1010s)) run_for(10ms);
  wake("r1");
  wake("r2");
  speak_for(60s);
  EXPECT_TRUE(heard("+stranger"));
  EXPECT_NE(group().primary.address.host, "p");
}

TEST_F(IdentityTest, members_that_return_with_old_data_or_none_are_converted) {
  begin();
  replace("r1", history('a', '3'), kKeys);
  replace("r2", history('c', '4'), std::string(kKeys) + "primary_started_empty:1\r\n");
  speak_for(15s);
  EXPECT_FALSE(heard("+stranger"));
  EXPECT_TRUE(was_sent("r1", "SLAVEOF p") && was_sent("r2", "SLAVEOF p"));
}

TEST_F(IdentityTest, a_redis_is_no_member_before_its_name_has_confirmed_the_address) {
  begin(false);
  resolves = false;
  replace("r2", id('2'), kKeys);
  speak_for(30s);
  EXPECT_FALSE(was_sent("r2", "SLAVEOF"));
  resolves = true;
  tell(Resolved{"r2", {"r2"}});
  speak_for(15s);
  EXPECT_TRUE(was_sent("r2", "SLAVEOF p"));
}

TEST_F(IdentityTest, a_primary_that_is_behind_gives_way_to_a_replica_that_has_not_copied_it) {
  begin();
  servers["r1"].replid = history('c', '2');
  servers["r1"].offset = 900;
  replace("p", history('c', '2'), "primary_is_behind:1\r\nprimary_started_empty:1\r\n");
  speak_for(3s);
  EXPECT_EQ(group().current_primary().host, "r2");
  EXPECT_TRUE(was_sent("r2", "CLIENT KILL TYPE master")) << "its link led to the old process";
}

TEST_F(IdentityTest, a_replica_that_returns_with_keys_of_another_group_gets_no_hello) {
  begin();
  replace("r2", history('b', '2'), std::string(kKeys) + kOnlyLoaded);
  servers["r2"].is_replica = true;
  servers["r2"].follows = "p";
  speak_for(10s);
  EXPECT_FALSE(was_sent("r2", "PUBLISH")) << "it would make a young primary step down";
  servers["r2"].replid = servers["p"].replid;
  servers["r2"].more = kKeys;
  speak_for(3s);
  EXPECT_TRUE(heard("-stranger"));
}

struct LostWritesTest : IdentityTest {
  const std::string restarted = history('a', '2', 1), former = history('a', '3', 1);

  // r1 is a former primary that returns with 500 bytes when p has restarted.
  void return_after(const std::string& replid, const std::string& more, const std::string& later) {
    begin();
    kill("r1");
    kill("r2");
    replace("p", replid, more);
    speak_for(14s);
    servers["p"].more = later;
    replace("r1", former, told(500, former, 0, "restarted") + kOffset);
    restart_process("r1");
    speak_for(15s);
  }
};

TEST_F(LostWritesTest, a_member_with_the_data_replaces_a_primary_that_is_back_empty) {
  return_after(history('c', '2'), "", "");
  EXPECT_EQ(group().current_primary().host, "r1");
}

TEST_F(LostWritesTest, or_one_that_is_back_with_a_part_of_them) {
  return_after(restarted, told(300, restarted, 0, "restarted"),
               told(300, restarted, 0, "restarted"));
  EXPECT_EQ(group().current_primary().host, "r1");
}

TEST_F(LostWritesTest, a_primary_that_has_taken_a_write_since_its_last_info_keeps_its_role) {
  return_after(restarted, told(300, restarted, 0, "restarted"), told(300, restarted, 9, "settled"));
  EXPECT_FALSE(heard("+try-failover"));
  EXPECT_TRUE(was_sent("r1", "SLAVEOF p"));
}

TEST_F(LostWritesTest, a_primary_that_is_back_with_all_writes_keeps_its_role) {
  return_after(restarted, told(500, restarted, 0, "restarted"),
               told(500, restarted, 0, "restarted"));
  EXPECT_TRUE(was_sent("r1", "SLAVEOF p"));
}

TEST_F(HistoriesTest, a_server_made_from_a_backup_is_a_stranger_in_the_primarys_place) {
  begin_with_histories();
  const std::string staging = history('a', '2', 2);
  replace("p", staging, told(100, staging, 9, "settled"));
  speak_for(60s);
  EXPECT_NE(group().primary.address.host, "p");
  EXPECT_FALSE(was_sent("p", "SLAVEOF"));
}

TEST_F(HistoriesTest, a_replica_whose_history_has_diverged_is_not_promoted) {
  begin_with_histories();
  const std::string current = history('a', '2', 2), drill = history('a', '3', 2);
  servers["p"].replid = current;
  servers["p"].more = told(500, current, 9, "settled");
  servers["r1"].replid = drill;
  servers["r1"].more = told(500, drill, 900, "settled");
  kill("r2");
  speak_for(11s);
  end_process("p");
  speak_for(60s);
  EXPECT_TRUE(heard("-failover-abort-no-good-slave"));
  EXPECT_FALSE(was_sent("r1", "SLAVEOF NO"));
}

TEST_F(HistoriesTest, the_successor_of_a_restarted_primary_has_the_most_whatever_its_priority) {
  begin_with_histories();
  servers["r1"].more = told(400, first, 0, "settled");
  servers["r1"].priority = 1;
  const std::string restarted = history('a', '2', 1);
  replace("p", restarted, told(300, restarted, 0, "restarted"));
  speak_for(5s);
  EXPECT_EQ(group().current_primary().host, "r2");
}

TEST_F(HistoriesTest, a_replica_whose_last_writes_have_deleted_all_keys_is_a_successor_too) {
  begin_with_histories();
  for (const char* host : {"r1", "r2"}) servers[host].more.erase(0, Bytes(kKeys).size());
  const std::string restarted = history('a', '2', 1);
  replace("p", restarted, told(300, restarted, 0, "restarted") + "primary_is_behind:1\r\n");
  speak_for(5s);
  EXPECT_NE(group().current_primary().host, "p");
}

TEST_F(HistoriesTest, a_failover_can_be_ordered_while_the_replicas_lag_by_a_few_writes) {
  begin_with_histories();
  for (const char* host : {"r1", "r2"}) servers[host].more = told(400, first, 0, "settled");
  speak_for(11s);
  tell([&](Actions& out) { EXPECT_TRUE(core.fail_over("g", Manner::coordinated, now, out)); });
}

TEST_F(HistoriesTest, a_new_replica_with_other_data_does_not_replace_an_empty_primary) {
  servers["p"].replid = history('c', '2');
  servers["r1"].replid = first;
  servers["r1"].more = told(500, first, 0, "settled");
  speak_for(20s);
  EXPECT_FALSE(heard("+try-failover"));
}

TEST_F(HistoriesTest, a_restarted_primary_without_leases_is_confirmed_although_we_have_voted) {
  for (auto& [host, server] : servers) server.lease_ms = 0;
  begin_with_histories();
  end_process("p");
  run_for(quorum::kRestartMax - 20ms);
  tell(Asked{.primary = {"p", 6379}, .epoch = Epoch{9}, .candidate = id('a')});
  const std::string restarted = history('a', '2', 1);
  replace("p", restarted, told(500, restarted, 0, "restarted"));
  servers["p"].lease_ms = 0;
  restart_process("p");
  run_for(500ms);
  EXPECT_TRUE(std::ranges::any_of(commands, [](const auto& each) {
    return each.first == "p" && each.second.starts_with("LEASE") && !each.second.ends_with(" 0");
  }));
}

TEST_F(HistoriesTest, a_replica_that_refuses_a_working_primary_gets_the_verdict) {
  begin_with_histories();
  servers["r1"].more += "master_copy_refused:lacks_writes\r\n";
  servers["r1"].lease_ms = 0;
  speak_for(20s);
  EXPECT_TRUE(was_sent("r1", "LEASE") && was_sent("r1", "SLAVEOF p"));
  EXPECT_FALSE(was_sent("r2", "SLAVEOF"));
}

TEST_F(IdentityTest, a_replica_that_has_copied_another_group_is_not_promoted) {
  begin();
  servers["r1"].follows = "elsewhere";
  servers["r1"].replid = history('b', '2');
  kill("r2");
  end_process("p");
  speak_for(30s);
  EXPECT_TRUE(heard("-failover-abort-no-good-slave"));
  EXPECT_FALSE(was_sent("r1", "SLAVEOF"));
}

TEST_F(IdentityTest, a_replica_that_has_only_loaded_its_files_waits_for_the_primary) {
  begin();
  servers["r1"].more += kOnlyLoaded;
  servers["r2"].more = kOnlyLoaded;  // and they were empty
  servers["r2"].offset = 0;
  servers["r2"].priority = servers["r2"].link_down_s = 1;
  end_process("p");
  speak_for(group().settings.failover_timeout - 1s);
  EXPECT_EQ(group().current_primary().host, "p");
  speak_for(10s);
  EXPECT_EQ(group().current_primary().host, "r1");
}

TEST_F(IdentityTest, clients_of_a_primary_that_has_handed_over_by_itself_are_disconnected) {
  begin();
  servers["r1"].is_replica = false;
  servers["r1"].more += kOffset;
  servers["p"].is_replica = true;
  servers["p"].follows = "r1";
  speak_for(30s);
  EXPECT_EQ(group().current_primary().host, "r1");
  EXPECT_TRUE(was_sent("p", "CLIENT KILL TYPE normal"));
}

TEST_F(IdentityTest, a_primary_that_is_leaving_is_asked_to_hand_over_once) {
  begin();
  servers["p"].more += "primary_is_leaving:1\r\n";
  speak_for(60s);
  EXPECT_EQ(std::ranges::count_if(
                commands, [](const auto& each) { return each.second.starts_with("FAILOVER TO"); }),
            1);
}

struct CloneTest : HistoriesTest {
  // A primary whose data left the group at `fork`, which has taken writes and then restarted.
  void arrive(const std::string& host, std::int64_t fork, std::uint32_t term) {
    const quorum::Position written{history('a', '2', term), fork + 9};
    const quorum::History own{{{first, fork}, written, {history('a', '3', term), fork + 9}},
                              written};
    replace(host, std::string(own.id()),
            kKeys + ("repl_history:" + own.text()) + "\r\nprimary_tenure:restarted\r\n");
    restart_process(host);
    speak_for(30s);
  }
};

TEST_F(CloneTest, a_server_made_from_a_backup_is_left_alone_in_a_replicas_place) {
  begin_with_histories();
  arrive("r2", 500, 1);
  links.clear();
  core = Sentinel(core.configuration(), 1, now);
  speak_for(30s);
  EXPECT_FALSE(was_sent("r2", "SLAVEOF") || was_sent("r2", "PUBLISH"));
  servers["r2"].is_replica = true;
  servers["r2"].follows = "p";
  speak_for(3s);
  EXPECT_TRUE(heard("-stranger"));
}

TEST_F(CloneTest, so_is_a_promoted_one_that_lacks_writes_of_the_replica) {
  begin_with_histories();
  arrive("r2", 100, 2);
  EXPECT_FALSE(was_sent("r2", "SLAVEOF"));
}

TEST_F(CloneTest, a_member_that_was_promoted_unseen_is_converted) {
  begin_with_histories();
  arrive("r2", 500, 2);
  EXPECT_TRUE(was_sent("r2", "SLAVEOF p"));
}

TEST_F(CloneTest, a_former_primary_that_has_taken_writes_unseen_is_converted) {
  begin_with_histories();
  kill("p");
  speak_for(10s);
  arrive("p", 500, 1);
  EXPECT_TRUE(was_sent("p", "SLAVEOF r"));
}

TEST_F(CloneTest, a_replica_that_restarts_as_a_primary_and_takes_writes_is_converted) {
  begin_with_histories();
  replace("r2", history('a', '2', 1), told(100, history('a', '2', 1), 9, "settled"));
  speak_for(30s);
  EXPECT_TRUE(was_sent("r2", "SLAVEOF p"));
}

struct VanishingTest : GroupForTest {
  // Whether the primary counts as down after its kernel has been silent for two seconds.
  bool is_down_soon(std::int64_t lease_ms, const char* timeout, Duration unacknowledged = 1h) {
    for (auto& [host, server] : servers) server.lease_ms = lease_ms;
    const GroupOption option{"down-after-milliseconds", {timeout}};
    tell([&](Actions& out) { EXPECT_TRUE(core.set("g", std::span(&option, 1), now, out)); });
    run_for(5s);
    silent.insert("p");
    if (!accepts) unreachable.insert("p");
    for (int tick = 0; tick < 20; ++tick) {
      if (group().primary.commands.is_up())
        tell(Unacknowledged{group().primary.commands.id(), unacknowledged});
      run_for(100ms);
    }
    return heard("+odown");
  }
  bool accepts = false;  // new connections
};

TEST_F(VanishingTest, not_if_a_new_connection_is_accepted) {
  accepts = true;
  EXPECT_FALSE(is_down_soon(1000, "default"));
}

TEST_F(VanishingTest, not_while_the_other_sentinels_are_out_of_reach_too) {
  run_for(1s);
  kill("s1");
  kill("s2");
  (void)is_down_soon(1000, "default");
  EXPECT_FALSE(group().primary.is_down());
}

TEST_F(VanishingTest, counts_with_leases) { EXPECT_TRUE(is_down_soon(1000, "default")); }
TEST_F(VanishingTest, not_without_leases) { EXPECT_FALSE(is_down_soon(0, "default")); }
TEST_F(VanishingTest, not_before_the_lease_ends) { EXPECT_FALSE(is_down_soon(5000, "default")); }
TEST_F(VanishingTest, not_with_a_chosen_timeout) { EXPECT_FALSE(is_down_soon(1000, "30000")); }
TEST_F(VanishingTest, not_for_a_frozen_process) { EXPECT_FALSE(is_down_soon(1000, "default", {})); }

}  // namespace
}  // namespace banyan::sentinel
