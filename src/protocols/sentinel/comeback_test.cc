#include "protocols/sentinel/comeback.h"

#include "protocols/sentinel/group_for_test.h"

namespace banyan::sentinel {
namespace {

struct ComebackTest : GroupForTest {
  void SetUp() override { begin(); }
  void begin() {
    links.clear();
    Configuration patient = configuration();
    patient.run_id = id('0');  // the first in turn
    patient.groups[0].settings.down_after = 30s;
    core = Sentinel(patient, 1, now);
    run_for(5s);
    commands.clear();
  }
  bool is_ordered() const {
    return was_sent("r1", "SLAVEOF NO ONE") || was_sent("r2", "SLAVEOF NO ONE");
  }
  bool must_wait() const { return core.must_wait("g", now, now); }
};

TEST_F(ComebackTest, a_primary_that_is_restarted_at_once_keeps_its_role) {
  end_process("p");
  run_for(kRestartMax - 20ms);
  EXPECT_TRUE(heard("+elected-leader")) << "all is ready";
  EXPECT_FALSE(is_ordered());
  restart_process("p");
  run_for(10s);
  EXPECT_TRUE(heard("-failover-abort-master-returned"));
  EXPECT_FALSE(is_ordered());
  EXPECT_EQ(group().current_primary().host, "p");
  end_process("p");
  run_for(400ms);
  EXPECT_TRUE(is_ordered()) << "it may not wait when the process ends again";
}

TEST_F(ComebackTest, one_that_stays_away_is_replaced_in_a_quarter_of_a_second) {
  end_process("p");
  run_for(250ms);
  EXPECT_TRUE(is_ordered());
}

// Its last moments: it closes the connection, takes a new one, and closes that.
TEST_F(ComebackTest, one_that_took_a_last_connection_is_replaced_as_soon) {
  break_links("p");
  end_process("p");
  EXPECT_TRUE(must_wait());
  run_for(280ms);
  EXPECT_TRUE(is_ordered());
}

TEST_F(ComebackTest, one_that_comes_back_without_its_data_is_replaced) {
  servers["p"].more = servers["r1"].more = servers["r2"].more = "db0:keys=7,expires=0\r\n";
  run_for(11s);
  end_process("p");
  run_for(kRestartMax - 20ms);
  servers["p"].more = "";
  servers["p"].replid = id('2');
  restart_process("p");
  run_for(100ms);
  EXPECT_TRUE(is_ordered());
  EXPECT_TRUE(was_sent("p", "SLAVEOF r"));
}

TEST_F(ComebackTest, one_that_is_back_behind_the_order_follows_as_soon_as_it_can_be_reached) {
  for (const bool is_over : {false, true}) {  // the failover
    end_process("p");
    run_for(300ms);
    ASSERT_NE(group().current_primary().host, "p");
    servers["r1"].is_link_up = servers["r2"].is_link_up = is_over;
    run_for(2s);
    EXPECT_EQ(heard("+switch-master"), is_over);
    restart_process("p");
    refusals = {"SLAVEOF"};  // it loads its data
    run_for(60ms);
    EXPECT_TRUE(was_sent("p", "SLAVEOF r"));
    EXPECT_FALSE(servers["p"].is_replica);
    refusals.clear();
    run_for(120ms);
    EXPECT_TRUE(servers["p"].is_replica);
    servers = {{"p", {.is_replica = false, .follows = ""}}, {"r1", {}}, {"r2", {}}};
    begin();
  }
}

// While we still lead our failover, another Sentinel gives the old primary its role back.
TEST_F(ComebackTest, one_that_has_followed_and_leads_again_is_left_alone) {
  tell([&](Actions& out) { EXPECT_TRUE(core.fail_over("g", Manner::forced, now, out)); });
  servers["r2"].is_link_up = false;  // so that the failover takes a while
  run_for(1s);
  ASSERT_EQ(group().failover.state, Failover::State::reconfigure_replicas);
  ASSERT_TRUE(was_sent("p", "SLAVEOF r1"));
  commands.clear();
  servers["p"].is_replica = false;
  run_for(5s);
  EXPECT_FALSE(was_sent("p", "SLAVEOF"));
}

TEST_F(ComebackTest, one_that_its_replicas_reach_is_not_gone) {
  refusing.insert("p");
  kill("p");
  run_for(20s);
  EXPECT_FALSE(is_ordered()) << "a firewall refuses us, and only us";
}

TEST_F(ComebackTest, one_that_the_others_reach_again_keeps_its_role) {
  end_process("p");
  run_for(kRestartMax - 40ms);
  EXPECT_TRUE(heard("+elected-leader"));
  others["s1"].says_down = others["s2"].says_down = false;
  run_for(1s);
  EXPECT_FALSE(is_ordered());
}

TEST_F(ComebackTest, a_replica_that_was_put_right_meanwhile_is_left_alone) {
  core.periods().publish = 4s;
  servers["r1"].follows = "r2";
  run_for(17s);  // it has said so for nearly long enough
  EXPECT_FALSE(was_sent("r1", "SLAVEOF"));
  servers["r1"].follows = "p";
  run_for(30s);
  EXPECT_FALSE(was_sent("r1", "SLAVEOF"));
}

TEST_F(ComebackTest, clients_that_ask_meanwhile_are_told_when_it_is_decided) {
  EXPECT_FALSE(must_wait());
  end_process("p");
  EXPECT_TRUE(must_wait());
  EXPECT_FALSE(core.must_wait("g", now - kAnswerMax, now)) << "for a moment only";
  run_for(300ms);
  EXPECT_NE(group().current_primary().host, "p");
  EXPECT_FALSE(must_wait());
}

// Another Sentinel may have replaced the primary just before it came back.
TEST_F(ComebackTest, and_not_yet_when_the_primary_answers_again) {
  end_process("p");
  run_for(100ms);
  restart_process("p");
  run_for(40ms);
  EXPECT_TRUE(must_wait());
  run_for(120ms);
  EXPECT_FALSE(must_wait());
}

// ---- The primary has handed its role to r1, and no Sentinel has seen r1 lead.

struct HandoverTest : GroupForTest {
  void SetUp() override { run_for(5s); }
  void hand_over() {
    servers["p"] = {.follows = "r1"};
    servers["r1"] = {.is_replica = false, .more = "master_repl_offset:100\r\n"};
  }
  void expect_role_back() {
    EXPECT_FALSE(servers["p"].is_replica);
    EXPECT_TRUE(servers["r2"].is_replica);
    EXPECT_EQ(group().current_primary().host, "p");
    EXPECT_FALSE(group().primary.is_down());
    EXPECT_EQ(group().config_epoch, group().ballot.last().epoch) << "others may name r1";
  }
};

TEST_F(HandoverTest, the_primary_takes_its_role_back_when_its_successor_dies) {
  tell([&](Actions& out) { EXPECT_TRUE(core.fail_over("g", Manner::coordinated, now, out)); });
  run_for(100ms);
  ASSERT_TRUE(was_sent("p", "FAILOVER TO r1"));
  hand_over();
  end_process("r1");
  run_for(15s);
  expect_role_back();
  EXPECT_TRUE(was_sent("p", "FAILOVER ABORT"));
}

TEST_F(HandoverTest, a_successor_that_was_only_cut_off_follows_as_soon_as_it_is_reached) {
  hand_over();
  kill("r1");
  run_for(30s);
  expect_role_back();
  restart_process("r1");
  run_for(2s);
  EXPECT_TRUE(was_sent("r1", "SLAVEOF p"));
}

TEST_F(HandoverTest, a_successor_that_restarts_as_a_replica_does_not_leave_the_group_headless) {
  hand_over();
  servers["r1"] = {.is_link_up = false, .offset = 1};
  run_for(15s);
  expect_role_back();
}

TEST_F(HandoverTest, a_successor_that_leads_keeps_its_role_and_its_writes) {
  servers["r2"].priority = 1;
  hand_over();
  run_for(15s);
  EXPECT_EQ(group().current_primary().host, "r1");
  EXPECT_FALSE(was_sent("p", "SLAVEOF NO ONE") || was_sent("r2", "SLAVEOF NO ONE"));
}

TEST_F(HandoverTest, a_replica_with_more_of_the_successors_writes_comes_before_the_primary) {
  hand_over();
  servers["r2"].offset = 200;
  end_process("r1");
  run_for(15s);
  EXPECT_EQ(group().current_primary().host, "r2");
}

TEST_F(HandoverTest, a_minority_gives_no_role_back) {
  others["s1"].votes_for_us = others["s2"].votes_for_us = false;
  hand_over();
  kill("r1");
  run_for(60s);
  EXPECT_TRUE(servers["p"].is_replica);
}

TEST_F(HandoverTest, a_voter_does_not_wait_for_a_failover_that_ended_with_the_same_primary) {
  tell(Asked{.question = 1, .primary = {"p", 6379}, .epoch = Epoch{5}, .candidate = id('a')});
  hear_hello("s1", 'a', Epoch{5}, "p");
  end_process("p");
  run_for(1s);
  EXPECT_TRUE(heard("+try-failover"));
}

// ---- The obstacle is gone.

TEST_F(ComebackTest, the_next_attempt_comes_soon_after_an_election_without_a_winner) {
  others["s1"].votes_for_us = others["s2"].votes_for_us = false;
  end_process("p");
  run_for(11s);
  ASSERT_TRUE(heard("-failover-abort-not-elected"));
  others["s1"].votes_for_us = true;
  run_for(6s);
  EXPECT_TRUE(is_ordered());
}

TEST_F(ComebackTest, a_failover_is_not_left_to_a_sentinel_that_is_gone) {
  end_process("p");
  tell(Asked{.question = 1, .primary = {"p", 6379}, .epoch = Epoch{5}, .candidate = id('a')});
  run_for(5s);
  EXPECT_FALSE(heard("+try-failover")) << "it is left to the other";
  end_process("s1");
  run_for(1s);
  EXPECT_TRUE(heard("+try-failover"));
}

}  // namespace
}  // namespace banyan::sentinel
