// Which Sentinels count as voters, and whose hellos are believed.
#include "protocols/sentinel/group_for_test.h"

namespace banyan::sentinel {
namespace {

using VotersTest = GroupForTest;

TEST_F(VotersTest, a_sentinel_that_reaches_itself_at_the_address_of_another_votes_once) {
  others["s1"].run_id = id('m');
  others["s2"] = {.says_down = false, .votes_for_us = false, .run_id = id('b')};
  run_for(5s);
  EXPECT_TRUE(heard("+stranger"));
  silent.insert("p");
  run_for(10s);
  EXPECT_TRUE(group().primary.is_down());
  EXPECT_FALSE(heard("+odown"));
  others["s1"].run_id = id('a');
  break_links("s1");
  run_for(3s);
  EXPECT_TRUE(heard("+elected-leader"));
}

TEST_F(VotersTest, a_sentinel_of_another_group_with_the_same_name_is_not_believed) {
  run_for(5s);
  hear_hello("foreign", 'f', Epoch{9}, "their-primary");
  EXPECT_EQ(group().sentinels.size(), 2U);
  EXPECT_EQ(group().primary.address.host, "p");
  hear_hello("new", 'n', Epoch{9}, "r1");
  EXPECT_EQ(group().primary.address.host, "r1");
}

TEST_F(VotersTest, a_sentinel_without_its_state_believes_anybody_only_if_its_primary_is_gone) {
  Configuration first = configuration();
  first.groups[0].replicas.clear();
  first.groups[0].sentinels.clear();
  for (const bool is_gone : {false, true}) {
    core = Sentinel(first, 1, now);
    links.clear();
    if (is_gone) unreachable.insert("p");
    run_for(3s);
    hear_hello("s1", 'a', Epoch{9}, "r1");
    EXPECT_EQ(group().primary.address.host, is_gone ? "r1" : "p");
  }
}

TEST_F(VotersTest, a_sentinel_whose_address_another_one_has_got_keeps_its_seat) {
  hears_hellos = false;
  run_for(5s);
  kill("s1");
  hear_hello("s2", 'a', Epoch{0}, "p");
  EXPECT_EQ(group().electorate(), 3U);
  EXPECT_EQ(group().sentinels.back().run_id, id('a'));
  EXPECT_EQ(group().sentinels.back().address.host, "s2");
}

TEST_F(VotersTest, a_failover_outranks_a_configuration_epoch_above_the_epoch_of_its_sender) {
  run_for(5s);
  tell(HelloHeard{write_hello({.sentinel = {"s1", 26379},
                               .run_id = id('a'),
                               .current_epoch = Epoch{5},
                               .group = "g",
                               .primary = {"p", 6379},
                               .config_epoch = Epoch{5000}})});
  tell([&](Actions& out) { ASSERT_TRUE(core.fail_over("g", Manner::forced, now, out)); });
  run_for(3s);
  EXPECT_GT(group().config_epoch, Epoch{5000});
}

TEST_F(VotersTest, a_hello_with_an_older_configuration_is_answered_at_once) {
  hears_hellos = false;
  run_for(3s);
  hear_hello("s1", 'a', Epoch{9}, "r1");
  run_for(300ms);
  commands.clear();
  hear_hello("s2", 'b', Epoch{0}, "p");
  run_for(100ms);
  EXPECT_TRUE(was_sent("p", ",g,r1,6379,9"));
}

TEST_F(VotersTest, an_address_that_stands_for_all_is_not_announced) {
  Configuration general = configuration();
  general.announced.host = "0.0.0.0";
  tell([&](Actions& out) { core.configure(general, now, out); });
  run_for(3s);
  EXPECT_TRUE(was_sent("p", "PUBLISH __sentinel__:hello me,"));
  EXPECT_FALSE(was_sent("p", "0.0.0.0"));
}

struct QuorumTest : GroupForTest {
  void set_quorum(const char* value) {
    const GroupOption option{"quorum", {value}};
    tell([&](Actions& out) { EXPECT_TRUE(core.set("g", std::span(&option, 1), now, out)); });
  }
  void reset() {
    tell([&](Actions& out) { core.reset("g", now, out); });
  }
  std::size_t electorate_after_restart() const {
    return Sentinel(core.configuration(), 1, now).groups().front().electorate();
  }
};

TEST_F(QuorumTest, a_raised_quorum_does_not_change_the_majority) {
  set_quorum("5");
  EXPECT_EQ(group().electorate(), 3U);
  EXPECT_EQ(electorate_after_restart(), 3U);
  reset();
  EXPECT_EQ(group().electorate(), 3U);
}

TEST_F(QuorumTest, two_new_sentinels_of_five_are_no_majority_after_a_restart_either) {
  Configuration first = configuration();
  first.groups[0].settings.quorum = 3;
  first.groups[0].sentinels.clear();
  core = Sentinel(first, 1, now);
  hear_hello("s1", 'a', Epoch{0}, "p");
  EXPECT_EQ(group().electorate(), 5U);
  EXPECT_EQ(electorate_after_restart(), 5U);
}

TEST_F(QuorumTest, the_last_sentinel_names_the_commands_that_make_it_a_majority) {
  servers["p"].lease_ms = 1000;
  kill("s1");
  kill("s2");
  run_for(5s);
  EXPECT_EQ(times_logged("and then SENTINEL SET g quorum 1"), 1);
  reset();
  run_for(20s);
  EXPECT_EQ(times_logged("send SENTINEL SET g quorum 1"), 1);
  EXPECT_EQ(group().electorate(), 3U);
  set_quorum("1");
  EXPECT_EQ(group().electorate(), 1U);
}

}  // namespace
}  // namespace banyan::sentinel
