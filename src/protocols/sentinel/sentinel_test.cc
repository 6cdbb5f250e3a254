#include "protocols/sentinel/group_for_test.h"

#include "protocols/quorum/lineage.h"

namespace banyan::sentinel {
namespace {

using SentinelTest = GroupForTest;

// ---- Monitoring and opinion.

TEST_F(SentinelTest, finds_nothing_wrong_when_nothing_is) {
  run_for(60s);
  EXPECT_TRUE(events.empty()) << events.front().name;
  EXPECT_EQ(group().primary.address.host, "p");
  EXPECT_TRUE(was_sent("s1", "PUBLISH __sentinel__:hello me,26379," + id('m') + ",0,g,p,6379,0"));
}

TEST_F(SentinelTest, a_silent_primary_is_down_and_it_takes_a_quorum_to_agree) {
  others["s1"].says_down = others["s2"].says_down = false;
  run_for(5s);
  silent.insert("p");
  run_for(4s);
  EXPECT_EQ(text_of("+sdown"), "master g p 6379");
  EXPECT_FALSE(heard("+odown"));
  others["s2"].says_down = true;
  run_for(2s);
  EXPECT_EQ(text_of("+odown"), "master g p 6379 #quorum 2/2");
}

TEST_F(SentinelTest, a_primary_that_answers_again_is_well) {
  others["s1"].says_down = others["s2"].says_down = false;
  run_for(5s);
  silent.insert("p");
  run_for(4s);
  silent.clear();
  kill("p");
  unreachable.clear();
  run_for(3s);
  EXPECT_TRUE(heard("-sdown"));
  EXPECT_FALSE(group().primary.is_down());
}

TEST_F(SentinelTest, a_process_that_was_stopped_reports_no_server_as_down) {
  run_for(5s);
  now += 1800ms;
  run_for(5s);
  EXPECT_FALSE(heard("+sdown"));
  EXPECT_FALSE(heard("+tilt"));
}

TEST_F(SentinelTest, in_tilt_it_answers_no_and_does_nothing) {
  run_for(5s);
  kill("p");
  now += 3s;
  run_for(10s);
  EXPECT_TRUE(heard("+tilt"));
  EXPECT_TRUE(heard("+sdown"));
  tell(Asked{.question = 1, .primary = {"p", 6379}, .epoch = Epoch{5}, .candidate = id('a')});
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_FALSE(answers[0].is_down);
  EXPECT_EQ(answers[0].vote, quorum::Vote{});
  EXPECT_FALSE(heard("+try-failover"));
  run_for(30s);
  EXPECT_TRUE(heard("-tilt"));
  EXPECT_TRUE(heard("+switch-master"));
}

TEST_F(SentinelTest, renamed_commands_go_to_servers_and_not_to_sentinels) {
  Configuration renamed = configuration();
  renamed.groups[0].settings.renamed_commands = {{"PUBLISH", "say"}};
  core = Sentinel(renamed, 1, now);
  run_for(3s);
  EXPECT_TRUE(was_sent("p", "say __sentinel__"));
  EXPECT_TRUE(was_sent("s1", "PUBLISH __sentinel__"));
}

TEST_F(SentinelTest, an_unexpected_reply_closes_the_link) {
  run_for(3s);
  const LinkId link = group().primary.commands.id();
  tell(Replied{link, resp::Value::of_text(resp::Value::Kind::simple, "PONG")});
  EXPECT_FALSE(links.contains(link));
}

// ---- Votes.

TEST_F(SentinelTest, a_vote_is_told_when_it_is_on_disk) {
  stores = false;
  tell(Asked{.question = 1, .primary = {"p", 6379}, .epoch = Epoch{5}, .candidate = id('a')});
  EXPECT_TRUE(answers.empty());
  ASSERT_FALSE(writes.empty());
  tell(Stored{writes.back(), true});
  if (answers.empty()) tell(Stored{writes.back(), true});  // the vote came during another write
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(answers[0].vote, (quorum::Vote{Epoch{5}, id('a')}));
}

TEST_F(SentinelTest, with_a_full_disk_it_votes_in_epochs_that_the_file_covers) {
  run_for(1s);
  const Epoch covered = core.configuration().current_epoch;
  is_disk_full = true;
  tell(Asked{.question = 1, .primary = {"p", 6379}, .epoch = Epoch{5}, .candidate = id('a')});
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(answers[0].vote, (quorum::Vote{Epoch{5}, id('a')}));
  const Epoch later = quorum::next(covered);
  tell(Asked{.question = 2, .primary = {"p", 6379}, .epoch = later, .candidate = id('a')});
  run_for(2s);
  ASSERT_EQ(answers.size(), 2U);
  EXPECT_EQ(answers[1].vote, quorum::Vote{}) << "a restart would forget it";
  is_disk_full = false;
  run_for(2s);
  tell(Asked{.question = 3, .primary = {"p", 6379}, .epoch = later, .candidate = id('b')});
  ASSERT_EQ(answers.size(), 3U);
  EXPECT_EQ(answers[2].vote, (quorum::Vote{later, id('a')})) << "it may not change its mind";
}

TEST_F(SentinelTest, a_vote_that_the_disk_refused_is_not_given_again_after_a_restart) {
  run_for(1s);
  const Configuration on_disk = core.configuration();
  is_disk_full = true;
  tell(Asked{.question = 1, .primary = {"p", 6379}, .epoch = Epoch{5}, .candidate = id('a')});
  is_disk_full = false;
  core = Sentinel(on_disk, 1, now);
  run_for(1s);
  tell(Asked{.question = 2, .primary = {"p", 6379}, .epoch = Epoch{5}, .candidate = id('b')});
  ASSERT_EQ(answers.size(), 2U);
  EXPECT_TRUE(answers[1].vote.leader.empty());
}

TEST_F(SentinelTest, a_dead_primary_is_replaced_though_the_disk_is_full) {
  run_for(5s);
  is_disk_full = true;
  kill("p");
  run_for(4s);
  EXPECT_TRUE(heard("+switch-master"));
  EXPECT_TRUE(was_sent("s1", "," + group().primary.address.host + ",6379,1"));
}

TEST_F(SentinelTest, a_dead_primary_is_replaced_while_a_disk_write_hangs) {
  run_for(5s);
  stores = false;
  kill("p");
  run_for(4s);
  EXPECT_TRUE(heard("+switch-master"));
}

TEST_F(SentinelTest, after_a_restart_it_does_not_vote_again_in_the_same_epoch) {
  run_for(1s);
  tell(Asked{.question = 1, .primary = {"p", 6379}, .epoch = Epoch{5}, .candidate = id('a')});
  core = Sentinel(core.configuration(), 1, now);
  run_for(1s);
  tell(Asked{.question = 2, .primary = {"p", 6379}, .epoch = Epoch{5}, .candidate = id('b')});
  ASSERT_EQ(answers.size(), 2U);
  EXPECT_TRUE(answers[1].vote.leader.empty());
}

TEST_F(SentinelTest, a_group_that_was_removed_and_added_again_gets_no_second_vote) {
  run_for(1s);
  tell(Asked{.question = 1, .primary = {"p", 6379}, .epoch = Epoch{5}, .candidate = id('a')});
  tell([&](Actions& out) { EXPECT_TRUE(core.remove("g", now, out)); });
  tell([&](Actions& out) { EXPECT_TRUE(core.monitor(configuration().groups[0], now, out)); });
  tell(Asked{.question = 2, .primary = {"p", 6379}, .epoch = Epoch{5}, .candidate = id('b')});
  ASSERT_EQ(answers.size(), 2U);
  EXPECT_TRUE(answers[1].vote.leader.empty());
}

TEST_F(SentinelTest, sentinels_without_a_password_of_their_own_have_that_of_their_clients) {
  core.serve_at(26379, "pw");
  run_for(1s);
  EXPECT_TRUE(was_sent("s1", "AUTH pw"));
  EXPECT_FALSE(was_sent("p", "AUTH"));
}

// ---- Failover.

TEST_F(SentinelTest, a_dead_primary_is_replaced_by_the_replica_with_most_data) {
  run_for(5s);
  servers["r2"].offset = 200;
  kill("p");
  run_for(3s);
  EXPECT_TRUE(was_sent("r2", "SLAVEOF NO ONE"));
  EXPECT_TRUE(was_sent("r1", "SLAVEOF r2 6379"));
  EXPECT_EQ(text_of("+switch-master"), "g p 6379 r2 6379");
  EXPECT_EQ(group().primary.address.host, "r2");
  EXPECT_EQ(group().config_epoch, Epoch{1});
  EXPECT_TRUE(was_sent("s1", ",1,g,r2,6379,1"));
  const Configuration saved = core.configuration();
  EXPECT_EQ(saved.groups[0].primary.host, "r2");
  EXPECT_EQ(saved.groups[0].replicas.size(), 2U);
}

TEST_F(SentinelTest, without_a_majority_nothing_changes) {
  others["s1"].votes_for_us = others["s2"].votes_for_us = false;
  run_for(5s);
  kill("p");
  run_for(15s);
  EXPECT_TRUE(heard("+try-failover"));
  EXPECT_TRUE(heard("-failover-abort-not-elected"));
  EXPECT_FALSE(was_sent("r1", "SLAVEOF"));
  EXPECT_FALSE(was_sent("r2", "SLAVEOF"));
}

TEST_F(SentinelTest, a_primary_that_answers_again_keeps_its_role_if_no_leader_was_elected) {
  others["s1"].votes_for_us = others["s2"].votes_for_us = false;
  run_for(5s);
  silent.insert("p");
  run_for(3s);
  EXPECT_TRUE(heard("+try-failover"));
  wake("p");
  others["s1"].votes_for_us = true;
  run_for(20s);
  EXPECT_FALSE(was_sent("r1", "SLAVEOF"));
  EXPECT_EQ(group().failover.state, Failover::State::none);
}

TEST_F(SentinelTest, when_the_chosen_one_dies_too_another_is_taken) {
  run_for(5s);
  servers["r1"].offset = 500;
  refusals = {"SLAVEOF"};
  kill("p");
  run_for(2s);
  ASSERT_TRUE(was_sent("r1", "SLAVEOF NO ONE"));
  kill("r1");
  refusals.clear();
  run_for(3s);
  EXPECT_EQ(text_of("+switch-master"), "g p 6379 r2 6379");
}

TEST_F(SentinelTest, a_chosen_one_that_begins_anew_is_told_again) {
  run_for(5s);
  servers["r1"].offset = 500;
  refusals = {"SLAVEOF"};
  kill("p");
  run_for(2s);
  ASSERT_TRUE(was_sent("r1", "SLAVEOF NO ONE"));
  refusals.clear();
  break_links("r1");
  run_for(3s);
  EXPECT_EQ(text_of("+switch-master"), "g p 6379 r1 6379");
}

TEST_F(SentinelTest, the_next_attempt_comes_as_soon_as_there_is_a_replica_for_it) {
  run_for(5s);
  servers["r1"].priority = servers["r2"].priority = 0;
  run_for(10s);
  kill("p");
  run_for(5s);
  EXPECT_TRUE(heard("-failover-abort-no-good-slave"));
  run_for(5s);
  EXPECT_EQ(std::ranges::count(events, std::string("+try-failover"), &Announce::name), 1);
  servers["r1"].priority = 100;
  run_for(3s);
  EXPECT_EQ(group().current_primary().host, "r1");
}

TEST_F(SentinelTest, in_a_quorum_group_only_a_voter_is_promoted) {
  servers["p"].more = "quorum_state:leading\r\nquorum_self:p:6379\r\n";
  servers["r1"].priority = 1;
  servers["r2"].more = "quorum_state:following\r\nquorum_self:\r\n";
  run_for(10s);
  kill("p");
  run_for(10s);
  EXPECT_TRUE(heard("-failover-abort-no-good-slave"));
  servers["r2"].more = "quorum_state:following\r\nquorum_self:r2:6379\r\n";
  run_for(3s);
  EXPECT_EQ(group().current_primary().host, "r2");
}

TEST_F(SentinelTest, a_failover_ends_when_the_chosen_voter_follows_the_old_primary_again) {
  for (auto& [host, server] : servers) server.more = "quorum_state:following\r\nquorum_self:v\r\n";
  refusals.insert("SLAVEOF");
  run_for(10s);
  kill("p");
  run_for(3s);
  ASSERT_EQ(group().failover.state, Failover::State::wait_promotion);
  restart_process("p");
  run_for(7s);
  EXPECT_EQ(group().failover.state, Failover::State::none);
}

TEST_F(SentinelTest, a_replica_that_its_primary_has_locked_out_is_not_promoted) {
  servers["p"].more = "refused_replica0:ip=r1,port=6379\r\n";
  servers["r1"].priority = 1;
  run_for(10s);
  kill("p");
  run_for(5s);
  EXPECT_EQ(group().current_primary().host, "r2");
}

TEST_F(SentinelTest, an_unknown_better_replica_is_added_only_if_the_known_ones_are_empty) {
  servers["r3"] = {};
  servers["r2"].more = "db0:keys=1\r\n";
  run_for(15s);
  servers["p"].more = "better_replica:ip=r3,port=6379\r\n";
  run_for(15s);
  EXPECT_EQ(group().replicas.size(), 2U);
  servers["r2"].more = "";
  run_for(25s);
  EXPECT_EQ(group().replicas.size(), 3U);
}

TEST_F(SentinelTest, a_replica_that_keeps_its_data_does_not_prolong_a_failover) {
  servers["r2"] = {
      .is_link_up = false, .priority = 0, .more = "master_copy_refused:other_group\r\n"};
  run_for(10s);
  kill("p");
  run_for(6s);
  EXPECT_EQ(text_of("+switch-master"), "g p 6379 r1 6379");
}

TEST_F(SentinelTest, a_primary_with_the_files_of_its_time_as_a_replica_does_not_lead_again) {
  const auto in_term = [](std::uint32_t term) {
    return quorum::Lineage{std::string(12, 'a'), term}.mark(id('1'));
  };
  servers["p"].run_id = id('p');
  servers["p"].replid = servers["r1"].replid = in_term(2);
  servers["r2"] = {.offset = 60, .replid = in_term(1)};
  run_for(10s);
  servers["p"] = {.follows = "r1",
                  .is_link_up = false,
                  .offset = 50,
                  .replid = in_term(1),
                  .run_id = id('q'),
                  .more = "replica_only_loaded:1\r\n"};
  break_links("p");
  run_for(30s);
  EXPECT_EQ(group().current_primary().host, "r1");
}

TEST_F(SentinelTest, a_new_configuration_is_told_at_once_though_the_disk_is_slow) {
  run_for(5s);
  stores = false;
  hear_hello("s1", 'a', Epoch{7}, "r1");
  EXPECT_EQ(group().primary.address.host, "r1");
  run_for(Sentinel::kTick);
  EXPECT_TRUE(was_sent("s2", "r1,6379,7"));
}

TEST_F(SentinelTest, an_old_configuration_changes_nothing) {
  hear_hello("s1", 'a', Epoch{7}, "r1");
  hear_hello("s2", 'b', Epoch{6}, "r2");
  EXPECT_EQ(group().primary.address.host, "r1");
  EXPECT_EQ(group().config_epoch, Epoch{7});
}

// This happens if two administrators force a failover, one on each side of a partition.
TEST_F(SentinelTest, of_two_primaries_with_one_epoch_all_sentinels_choose_the_same) {
  hear_hello("s1", 'a', Epoch{7}, "r1");
  hear_hello("s2", 'b', Epoch{7}, "r2");
  hear_hello("s1", 'a', Epoch{7}, "r1");
  EXPECT_EQ(group().primary.address.host, "r2");
}

TEST_F(SentinelTest, the_old_primary_follows_when_it_comes_back) {
  run_for(5s);
  kill("p");
  run_for(5s);
  const std::string next = group().primary.address.host;
  unreachable.clear();
  run_for(20s);
  EXPECT_TRUE(was_sent("p", "SLAVEOF " + next + " 6379"));
  EXPECT_EQ(text_of("+convert-to-slave"), "slave p:6379 p 6379 @ g " + next + " 6379");
}

TEST_F(SentinelTest, a_forced_failover_needs_no_dead_primary_and_no_votes) {
  others["s1"].votes_for_us = others["s2"].votes_for_us = false;
  run_for(5s);
  tell([&](Actions& out) { EXPECT_TRUE(core.fail_over("g", Manner::forced, now, out)); });
  tell([&](Actions& out) { EXPECT_FALSE(core.fail_over("g", Manner::forced, now, out)); });
  run_for(3s);
  EXPECT_TRUE(heard("+switch-master"));
  EXPECT_TRUE(was_sent("p", "SLAVEOF r")) << "the old primary accepts writes that will be lost";
}

TEST_F(SentinelTest, one_replica_at_a_time_follows_when_parallel_syncs_is_one) {
  servers["r3"] = {};
  Configuration more = configuration();
  more.groups[0].replicas.push_back({"r3", 6379});
  core = Sentinel(more, 1, now);
  run_for(5s);
  servers["r1"].offset = 500;
  servers["r2"].is_link_up = false;  // its synchronisation takes a while
  kill("p");
  run_for(4s);
  EXPECT_TRUE(was_sent("r2", "SLAVEOF r1"));
  EXPECT_FALSE(was_sent("r3", "SLAVEOF r1"));
  servers["r2"].is_link_up = true;
  run_for(3s);
  EXPECT_TRUE(was_sent("r3", "SLAVEOF r1"));
  EXPECT_TRUE(heard("+failover-end"));
}

// ---- Orders of administrators.

TEST_F(SentinelTest, takes_all_settings_or_none) {
  const auto set = [&](std::vector<GroupOption> options) {
    Result<> result;
    tell([&](Actions& out) { result = core.set("g", options, now, out); });
    return result;
  };
  EXPECT_FALSE(set({{"quorum", {"1"}}, {"parallel-syncs", {"0"}}}));
  EXPECT_EQ(group().settings.quorum, 2U);
  EXPECT_TRUE(set({{"quorum", {"1"}}, {"parallel-syncs", {"3"}}}));
  EXPECT_EQ(group().settings.quorum, 1U);
  EXPECT_EQ(text_of("+set"), "master g p 6379 quorum 1");
  EXPECT_FALSE(set({{"notification-script", {"/bin/true"}}})) << "deny-scripts-reconfig";
}

TEST_F(SentinelTest, a_new_password_is_used_at_once_and_never_shown) {
  run_for(5s);
  tell([&](Actions& out) {
    EXPECT_TRUE(core.set("g", std::vector<GroupOption>{{"auth-pass", {"new"}}}, now, out));
  });
  run_for(3s);
  EXPECT_TRUE(was_sent("p", "AUTH new"));
  EXPECT_TRUE(was_sent("r1", "AUTH new"));
  EXPECT_EQ(text_of("+set"), "master g p 6379 auth-pass ******");
  EXPECT_FALSE(heard("+sdown"));
}

TEST_F(SentinelTest, a_reset_forgets_discovered_servers_but_not_the_epoch) {
  run_for(5s);
  hear_hello("s1", 'a', Epoch{7}, "p");
  tell([&](Actions& out) { EXPECT_EQ(core.reset("x*", now, out), 0U); });
  tell([&](Actions& out) { EXPECT_EQ(core.reset("?", now, out), 1U); });
  EXPECT_TRUE(group().replicas.empty());
  EXPECT_TRUE(group().sentinels.empty());
  EXPECT_EQ(group().config_epoch, Epoch{7});
  EXPECT_TRUE(heard("+reset-master"));
}

// Other Sentinels were told the new primary, with this epoch.
TEST_F(SentinelTest, a_reset_within_a_failover_keeps_the_new_primary) {
  run_for(5s);
  servers["r1"].offset = 500;
  servers["r2"].is_link_up = false;  // so that the failover takes a while
  kill("p");
  run_for(4s);
  ASSERT_EQ(group().failover.state, Failover::State::reconfigure_replicas);
  tell([&](Actions& out) { EXPECT_EQ(core.reset("g", now, out), 1U); });
  EXPECT_EQ(group().primary.address.host, "r1");
}

// ---- Discovery.

TEST_F(SentinelTest, a_sentinel_that_moved_is_counted_once) {
  hear_hello("s9", 'a', Epoch{}, "p");
  EXPECT_EQ(group().sentinels.size(), 2U);
  EXPECT_TRUE(heard("+sentinel-address-switch"));
  hear_hello("s9", 'c', Epoch{}, "p");
  EXPECT_EQ(group().sentinels.size(), 2U) << "a new one at the address of an old one replaces it";
}

}  // namespace
}  // namespace banyan::sentinel
