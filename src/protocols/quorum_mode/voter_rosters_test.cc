// Rosters, strangers, and how a group without a working leader gets one.
#include <gtest/gtest.h>

#include "protocols/quorum_mode/voter.h"

namespace banyan::quorum_mode {
namespace {

const Roster kThree{"0000000a", true, Epoch{3}, 1, {"a", "b", "c"}};

// The voter "a", which has promised epoch 3 to "b".
struct RosterTest : testing::Test {
  Voter voter{{}, true};
  Data data{.rank = {Epoch{3}, 100}};
  Instant now{100s};

  RosterTest() { start(kThree, kThree.voters); }

  void start(const Roster& roster, const Names& setting, bool is_sure = true) {
    voter = Voter({Epoch{3}, "b"}, is_sure, Electorate({"a", roster}, setting, "0000000f"));
    tell(FoundSelf{"a"});
  }
  void tell(const Event& event) {
    Actions actions;
    voter.on(event, data, now, actions);
  }
  template <class Each>
  void pass(Duration length, const Each& each_tick) {
    for (const Instant end = now + length; now < end; now += 100ms) {
      each_tick();
      Actions actions;
      voter.tick(data, now, actions);
    }
  }
  void pass(Duration length) {
    pass(length, [] {});
  }
  // Of a voter that knows what "a" knows.
  Answer agreeing() const {
    return {.promised = voter.promise(),
            .is_sure = true,
            .voters = voter.voters(),
            .roster = voter.electorate().roster()};
  }
  void follow(const std::string& name) {
    tell(Answered{name, agreeing()});
    tell(Confirmed{name, data.rank.offset});
  }
  void lead(const Names& followers) {
    tell(LeadOrdered{});
    for (const std::string& name : followers) tell(Answered{name, agreeing()});
    ASSERT_TRUE(leads());
    tell(MarkerWritten{data.rank.offset});
    pass(100ms);
    for (const std::string& name : followers) follow(name);
  }
  bool leads() const { return voter.state() == Voter::State::leading; }
  bool accepts(const Names& wanted) const { return voter.objection_to(wanted, data, now).empty(); }
};

TEST_F(RosterTest, a_leader_changes_one_voter_and_waits_until_a_majority_has_the_change) {
  lead({"b", "c"});
  EXPECT_FALSE(accepts({"a", "b", "d"})) << "two changes at once";
  EXPECT_FALSE(accepts({"b", "c"})) << "the leader itself";
  ASSERT_TRUE(accepts({"a", "b", "c", "d"}));
  tell(VotersOrdered{{"a", "b", "c", "d"}});
  pass(100ms);
  follow("b");
  EXPECT_FALSE(accepts({"a", "b", "d"})) << "two of four have the change";
  EXPECT_TRUE(accepts({"a", "b", "c"})) << "it can be taken back";
  tell(Answered{"d", agreeing()});
  EXPECT_FALSE(accepts({"a", "b", "d"})) << "d lacks what was certain";
  follow("d");
  EXPECT_TRUE(accepts({"a", "b", "d"}));
  data.is_stored = false;
  EXPECT_FALSE(accepts({"a", "b", "d"})) << "the leader's own disk lacks it";
}

TEST_F(RosterTest, writes_wait_for_a_voter_that_is_added_while_another_is_dead) {
  lead({"b"});
  pass(5s, [this] { follow("b"); });
  tell(VotersOrdered{{"a", "b", "c", "d"}});
  EXPECT_TRUE(voter.has_majority(data, 1s, now));
  const std::int64_t certain = voter.certain();
  data.rank.offset += 10;
  follow("b");
  EXPECT_EQ(voter.certain(), certain) << "two of four have the write";
  data.rank.offset -= 10;
  pass(Peers::kSilence + 200ms, [this] { follow("b"); });
  EXPECT_FALSE(voter.has_majority(data, 1s, now)) << "d has never confirmed";
}

TEST_F(RosterTest, a_leader_removes_the_other_of_two_voters_after_that_one_has_left) {
  start({"0000000a", true, Epoch{3}, 1, {"a", "b"}}, {"a", "b"});
  lead({"b"});
  pass(100ms);
  const Roster other{"0000000b", true, Epoch{1}, 1, {"b", "x"}};
  tell(Answered{"b", {.promised = {}, .roster = other}});
  EXPECT_TRUE(accepts({"a"}));
}

TEST_F(RosterTest, a_leader_makes_way_if_the_voters_answer_but_do_not_replicate) {
  const auto talk = [&] {
    for (const char* name : {"b", "c"}) {
      tell(Answered{name, agreeing()});
      tell(StateAsked{.asker = name});
    }
  };
  lead({"b", "c"});
  voter.set_circumstances({.stands_unasked = true, .linked = 1});
  pass(20s, talk);
  EXPECT_TRUE(leads()) << "that voter may be receiving a snapshot";
  voter.set_circumstances({.stands_unasked = true, .linked = 0});
  pass(9s, talk);
  EXPECT_TRUE(leads());
  pass(20s, talk);
  EXPECT_EQ(voter.state(), Voter::State::following) << "the others have their turn";
  EXPECT_TRUE(voter.has_stepped_down());
}

TEST_F(RosterTest, an_only_voter_listens_for_a_later_roster_before_it_leads_again) {
  const Roster alone{"0000000a", true, Epoch{2}, 1, {"a"}};
  for (const bool is_backup : {false, true}) {
    start(alone, alone.voters);
    tell(LeadWanted{});
    pass(1500ms);
    if (is_backup) tell(StateAsked{.asker = "b", .roster = kThree});
    pass(1s);
    EXPECT_NE(leads(), is_backup);
    EXPECT_NE(voter.is_sure(), is_backup);
  }
}

TEST_F(RosterTest, a_new_leader_outranks_unfinished_changes_before_it_makes_one) {
  lead({"b"});
  const Roster unfinished{"0000000a", true, Epoch{3}, 2, {"a", "b", "c", "d"}};
  EXPECT_TRUE(voter.electorate().roster().is_newer_than(unfinished));
}

TEST_F(RosterTest, dead_voters_can_be_removed_but_not_those_of_the_last_majority) {
  const Roster five{"0000000a", true, Epoch{3}, 1, {"a", "b", "c", "d", "e"}};
  start(five, five.voters);
  lead({"b", "c"});
  EXPECT_TRUE(accepts({"a", "b", "c", "d"}));
  EXPECT_FALSE(accepts({"a", "b", "d", "e"}));
}

TEST_F(RosterTest, a_leader_carries_out_the_order_that_another_voter_got) {
  lead({"b", "c"});
  Answer wishing = agreeing();
  wishing.voters = {"a", "b"};
  pass(300ms, [&] { tell(Answered{"b", wishing}); });
  EXPECT_EQ(voter.voters(), kThree.voters) << "one edited file is no order";
  wishing.is_ordered = true;
  pass(300ms, [&] { tell(Answered{"b", wishing}); });
  EXPECT_EQ(voter.voters(), wishing.voters);
}

TEST_F(RosterTest, a_candidate_counts_its_votes_in_the_latest_roster) {
  tell(LeadOrdered{});
  Answer later = agreeing();
  later.roster = Roster{"0000000a", true, Epoch{3}, 3, {"a", "b", "c", "d", "e"}};
  tell(Answered{"b", later});
  EXPECT_FALSE(leads());
  EXPECT_EQ(voter.voters().size(), 5U);
}

TEST_F(RosterTest, nothing_is_promised_to_a_node_outside_the_roster) {
  const Roster earlier{"0000000a", true, Epoch{2}, 1, {"a", "b", "c", "d"}};
  tell(PromiseAsked{1, {Epoch{9}, "d"}, earlier});
  tell(PromiseAsked{2, {Epoch{9}, "d"}});
  tell(LeaderHeard{3, {Epoch{9}, "d"}, 0});
  EXPECT_EQ(voter.promise().epoch, Epoch{3});
  tell(PromiseAsked{4, {Epoch{9}, "d"}, Roster{"0000000a", true, Epoch{3}, 2, earlier.voters}});
  EXPECT_EQ(voter.promise().epoch, Epoch{9}) << "it was added while this voter was away";
}

TEST_F(RosterTest, a_voter_of_another_group_at_a_known_address_counts_for_nothing) {
  const Roster other{"0000000b", true, Epoch{8}, 1, {"a", "b", "c"}};
  tell(LeaderHeard{1, {Epoch{8}, "c"}, 0, other});
  tell(PromiseAsked{2, {Epoch{9}, "c"}, other});
  EXPECT_EQ(voter.promise().epoch, Epoch{3});
  tell(LeadOrdered{});
  Answer foreign = agreeing();
  foreign.roster = other;
  tell(Answered{"c", foreign});
  EXPECT_EQ(voter.state(), Voter::State::asking);
  EXPECT_EQ(voter.electorate().roster(), kThree);
}

TEST_F(RosterTest, a_group_is_bound_when_a_majority_has_stored_it) {
  start({}, {"a", "b", "c"});
  lead({"b"});
  EXPECT_EQ(voter.electorate().roster().group, "0000000f");
  Answer old_version = agreeing();
  old_version.roster.reset();
  pass(300ms, [&] { tell(Answered{"b", old_version}); });
  EXPECT_FALSE(voter.electorate().roster().is_bound);
  pass(300ms, [&] { follow("b"); });
  EXPECT_TRUE(voter.electorate().roster().is_bound);
}

TEST_F(RosterTest, the_files_of_another_voter_or_group_are_not_complete) {
  tell(LeadOrdered{});
  Answer copy = agreeing();
  copy.name = "c";
  tell(Answered{"b", copy});
  EXPECT_FALSE(leads());
  start(kThree, kThree.voters);
  tell(FoundSelf{"c"});
  EXPECT_FALSE(voter.is_sure());
  start(kThree, kThree.voters);
  data.is_foreign = true;
  tell(DataChanged{});
  EXPECT_FALSE(voter.is_sure());
}

TEST_F(RosterTest, a_voter_takes_the_list_of_a_leader_without_rosters) {
  tell(Answered{"b", {.promised = voter.promise(), .has_leader = true, .voters = {"a", "b"}}});
  EXPECT_EQ(voter.voters(), (Names{"a", "b"}));
}

TEST(Electorate, a_former_list_in_the_configuration_is_no_wish) {
  Electorate electorate({"a", kThree}, kThree.voters, "");
  electorate.issue_roster(Epoch{3}, {"a", "b"});
  EXPECT_TRUE(Electorate(electorate.seat(), kThree.voters, "").wish().empty());
  EXPECT_EQ(Electorate(electorate.seat(), {"a", "d"}, "").wish(), (Names{"a", "d"}));
}

TEST_F(RosterTest, a_list_is_forced_only_by_all_that_it_names) {
  start(kThree, {"a", "b"}, false);
  tell(LeadOrdered{});
  Answer restarted = agreeing();
  restarted.is_sure = false;
  pass(5s, [&] { tell(Answered{"b", restarted}); });
  EXPECT_FALSE(leads());
  restarted.voters = {"a", "b"};
  tell(Answered{"b", restarted});
  EXPECT_TRUE(leads());
  EXPECT_EQ(voter.voters(), restarted.voters);
}

TEST_F(RosterTest, data_that_went_on_without_quorum_mode_win_if_they_contain_the_best_vote) {
  data = {.rank = {Epoch{0}, 900}, .continued = {Epoch{3}, 100}};
  for (const Rank other : {Rank{Epoch{3}, 100}, Rank{Epoch{3}, 101}, Rank{Epoch{4}, 50}}) {
    start(kThree, kThree.voters);
    tell(LeadOrdered{});
    Answer vote = agreeing();
    vote.rank = other;
    tell(Answered{"b", vote});
    EXPECT_EQ(voter.state(),
              other == data.continued ? Voter::State::leading : Voter::State::fetching);
  }
}

TEST_F(RosterTest, a_takeover_gives_up_the_silent_voters_but_none_that_answers) {
  start(kThree, kThree.voters, false);
  tell(TakeoverOrdered{});
  Answer refusing = agreeing();
  refusing.promised = {Epoch{3}, "b"};
  pass(5s, [&] { tell(Answered{"c", refusing}); });
  EXPECT_FALSE(leads());
  tell(Answered{"c", agreeing()});
  EXPECT_TRUE(leads());
  EXPECT_EQ(voter.voters(), (Names{"a", "c"}));
}

TEST_F(RosterTest, a_takeover_keeps_all_voters_if_a_majority_answers_in_time) {
  tell(TakeoverOrdered{});
  pass(2s);
  tell(Answered{"c", agreeing()});
  EXPECT_TRUE(leads());
  EXPECT_EQ(voter.voters(), kThree.voters);
  pass(20s);
  EXPECT_FALSE(leads()) << "the order is used up";
}

TEST_F(RosterTest, a_voter_that_starts_waits_a_moment_for_the_one_that_another_has_promised) {
  tell(LeadWanted{});
  const Answer without_link = agreeing();
  pass(900ms, [&] { tell(Answered{"c", without_link}); });
  EXPECT_EQ(voter.state(), Voter::State::following) << "b may lead";
  pass(500ms, [&] { tell(Answered{"c", without_link}); });
  EXPECT_EQ(voter.state(), Voter::State::asking);
}

TEST_F(RosterTest, a_leader_steps_down_without_a_majority_and_asks_again_when_it_is_back) {
  lead({"b"});
  pass(10s, [&] {
    tell(Answered{"b", agreeing()});
    tell(StateAsked{1, "b"});
  });
  EXPECT_TRUE(leads()) << "b may be receiving a snapshot";
  pass(10s, [&] { tell(Answered{"b", agreeing()}); });
  EXPECT_TRUE(voter.has_stepped_down()) << "b answers, but cannot connect to a";
  tell(StateAsked{2, "b"});
  tell(Answered{"b", agreeing()});
  EXPECT_EQ(voter.state(), Voter::State::asking);
}

TEST_F(RosterTest, a_leader_that_stood_still_does_not_blame_the_others) {
  lead({"b"});
  now += 20s;
  pass(500ms);
  EXPECT_TRUE(leads());
}

TEST_F(RosterTest, voters_that_follow_each_other_elect_a_leader) {
  voter.set_circumstances({.stands_unasked = true, .upstream = "b"});
  pass(30s, [&] { tell(Answered{"c", agreeing()}); });
  EXPECT_FALSE(leads()) << "b is gone: the Sentinels decide when to replace it";
  Answer candidate = agreeing();
  candidate.is_candidate = true;
  pass(10s, [&] { tell(Answered{"b", candidate}); });
  EXPECT_EQ(voter.state(), Voter::State::following);
  pass(4s, [&] { tell(Answered{"b", agreeing()}); });
  EXPECT_TRUE(leads());
}

TEST_F(RosterTest, a_majority_that_nobody_helps_elects_a_leader_in_the_end) {
  voter.set_circumstances({.stands_unasked = true, .upstream = "b"});
  pass(Voter::kAbandoned + 4s, [&] { tell(Answered{"c", agreeing()}); });
  EXPECT_TRUE(leads());
}

}  // namespace
}  // namespace banyan::quorum_mode
