#include "protocols/quorum_mode/voter.h"

#include <gtest/gtest.h>

#include "protocols/quorum_mode/voter_file.h"

namespace banyan::quorum_mode {
namespace {

struct VoterTest : testing::Test {
  Voter voter{{}, true};
  Data data{};
  Instant now{};

  VoterTest() { voter.set_voters("a", {"a", "b", "c"}); }

  Actions after(const Event& event) {
    Actions actions;
    voter.on(event, data, now, actions);
    return actions;
  }
  template <class Action>
  static const Action* find(const Actions& actions) {
    for (const auto& action : actions)
      if (const auto* const found = std::get_if<Action>(&action)) return found;
    return nullptr;
  }
  bool tells_restore() {
    return find<Reply>(after(PromiseAsked{1, {Epoch{9}, "c"}}))->tells_restore;
  }
  void lead() {
    after(LeadOrdered{});
    const Actions led = after(Answered{"b", {.promised = voter.promise(), .is_sure = true}});
    ASSERT_NE(find<Lead>(led), nullptr);
  }
};

TEST_F(VoterTest, leads_with_the_promise_of_a_majority) {
  const Actions asked = after(LeadOrdered{});
  ASSERT_NE(find<AskPromise>(asked), nullptr);
  EXPECT_EQ(find<Lead>(asked), nullptr);
  EXPECT_EQ(find<Lead>(after(Answered{"b", {.promised = {Epoch{9}, "c"}, .is_sure = true}})),
            nullptr)
      << "b has promised another candidate";
  EXPECT_NE(find<Lead>(after(Answered{"c", {.promised = voter.promise(), .is_sure = true}})),
            nullptr);
}

TEST_F(VoterTest, a_restored_voter_leads_without_the_later_data_of_the_others) {
  after(DataRestored{});
  after(RestoreHeard{"b"});
  after(LeadOrdered{});
  const Answer later{.promised = voter.promise(), .rank = {Epoch{}, 900}, .is_sure = true};
  EXPECT_EQ(find<Lead>(after(Answered{"b", later})), nullptr) << "its own vote is not sure";
  EXPECT_NE(find<Lead>(after(Answered{"c", later})), nullptr);
  data.rank = {voter.promise().epoch, 10};
  after(MarkerWritten{10});
  EXPECT_TRUE(tells_restore()) << "no other voter has its data yet";
  after(Confirmed{"b", 10});
  EXPECT_FALSE(tells_restore());
}

TEST_F(VoterTest, a_restore_ends_if_the_group_has_a_leader) {
  after(DataRestored{});
  EXPECT_NE(find<Follow>(after(LeaderHeard{1, {Epoch{3}, "b"}})), nullptr);
  EXPECT_FALSE(tells_restore());
}

TEST_F(VoterTest, a_voter_that_has_just_started_waits_for_a_restore) {
  after(RestoreHeard{"c"});
  after(PromiseAsked{1, {Epoch{2}, "b"}});
  EXPECT_EQ(voter.promise(), Promise{});
  after(PromiseAsked{2, {Epoch{3}, "c"}});
  EXPECT_EQ(voter.promise().candidate, "c");
  after(LeaderHeard{3, {Epoch{3}, "c"}});
  EXPECT_EQ(find<AskPromise>(after(LeadOrdered{})), nullptr) << "it has not copied the data yet";
  now += RestoreWatch::kSilenceMax;
  lead();
}

TEST_F(VoterTest, the_first_election_gives_all_voters_a_moment_to_answer) {
  data.awaits_answers = true;
  after(LeadOrdered{});
  const Answered vote{"b", {.promised = voter.promise(), .is_sure = true}};
  EXPECT_EQ(find<Lead>(after(vote)), nullptr);
  now += Voter::kAnnounce;
  EXPECT_NE(find<Lead>(after(vote)), nullptr);
}

TEST_F(VoterTest, a_running_group_does_not_wait_for_a_restore) {
  data = {.rank = {Epoch{3}, 10}, .leader = Epoch{3}, .awaits_answers = true};
  after(RestoreHeard{"c"});
  lead();
}

TEST(OnlyVoter, leads_if_it_is_the_primary) {
  Voter voter({}, false);
  voter.set_voters("a", {"a"});
  Actions actions;
  voter.on(LeadWanted{}, {}, {}, actions);
  voter.tick({}, Instant(1s), actions);
  EXPECT_EQ(voter.state(), Voter::State::leading);
}

TEST_F(VoterTest, a_server_that_cannot_vote_is_not_waited_for_and_makes_no_majority) {
  voter = Voter({}, false);
  voter.set_voters("a", {"a", "b", "c"});
  after(LeadOrdered{});
  after(CannotVote{"b"});
  EXPECT_EQ(find<Lead>(after(CannotVote{"c"})), nullptr);
  after(FollowOrdered{});
  after(LeadOrdered{});
  EXPECT_EQ(find<Lead>(after(Answered{"b", {.promised = voter.promise()}})), nullptr)
      << "c may be a voter by now, with more data";
  EXPECT_NE(find<Lead>(after(CannotVote{"c"})), nullptr);
}

TEST_F(VoterTest, promises_an_epoch_to_one_candidate) {
  const auto promised = [&](std::uint64_t epoch, const char* candidate) {
    const Actions actions = after(PromiseAsked{1, {Epoch{epoch}, candidate}});
    return find<Reply>(actions)->answer.promised == Promise{Epoch{epoch}, candidate};
  };
  EXPECT_TRUE(promised(5, "b"));
  EXPECT_TRUE(promised(5, "b")) << "the answer was lost";
  EXPECT_FALSE(promised(5, "c"));
  EXPECT_FALSE(promised(4, "c"));
  EXPECT_TRUE(promised(6, "c"));
}

TEST_F(VoterTest, stores_a_promise_before_it_answers) {
  const Actions actions = after(PromiseAsked{1, {Epoch{5}, "b"}});
  ASSERT_EQ(actions.size(), 3U);
  EXPECT_TRUE(std::holds_alternative<LeaveLeader>(actions[0]));
  EXPECT_TRUE(std::holds_alternative<Persist>(actions[1]));
  EXPECT_TRUE(std::holds_alternative<Reply>(actions[2]));
}

// What an earlier leader left behind may be on a majority, and still be replaced by a later one.
TEST_F(VoterTest, nothing_is_certain_before_the_marker_of_the_epoch) {
  data.rank.offset = 100;
  lead();
  after(MarkerWritten{100});
  after(Confirmed{"b", 99});
  after(Confirmed{"c", 99});
  EXPECT_EQ(voter.certain(), 0);
  after(Confirmed{"b", 100});
  EXPECT_EQ(voter.certain(), 100);
}

// With three voters one confirmation makes a majority, so that all later leaders have what was
// confirmed. With more, it may be gone, and others are at the same offset.
TEST_F(VoterTest, confirmations_of_an_earlier_epoch_do_not_count) {
  data.rank.offset = 300;
  lead();
  after(MarkerWritten{100});
  after(Confirmed{"b", 200});
  EXPECT_EQ(voter.certain(), 200);
  after(FollowOrdered{});
  lead();
  after(MarkerWritten{150});
  EXPECT_EQ(voter.certain(), 0);
}

TEST_F(VoterTest, is_complete_after_a_restart_when_it_has_what_the_leader_had) {
  voter = Voter({}, false);
  voter.set_voters("a", {"a", "b", "c"});
  after(LeaderHeard{1, {Epoch{5}, "b"}, 700});
  data = {.rank = {Epoch{5}, 699}, .leader = Epoch{5}, .is_linked = true, .is_receiving = true};
  after(DataChanged{});
  EXPECT_FALSE(voter.is_sure());
  after(LeaderHeard{2, {Epoch{5}, "b"}, 900});
  data.rank.offset = 700;
  after(DataChanged{});
  EXPECT_TRUE(voter.is_sure()) << "what was written since its restart does not matter";
}

TEST_F(VoterTest, fetches_what_another_voter_of_its_majority_has_more) {
  after(LeadOrdered{});
  const Answer more{.promised = voter.promise(), .rank = {Epoch{}, 50}, .is_sure = true};
  const Actions actions = after(Answered{"b", more});
  ASSERT_NE(find<Fetch>(actions), nullptr);
  EXPECT_EQ(find<Fetch>(actions)->voter, "b");
  EXPECT_EQ(find<Lead>(after(DataChanged{})), nullptr);
  data.rank.offset = 50;
  EXPECT_NE(find<Lead>(after(DataChanged{})), nullptr);
}

TEST_F(VoterTest, asks_again_if_the_voter_that_had_more_has_lost_it) {
  after(LeadOrdered{});
  const Promise first = voter.promise();
  after(Answered{"b", {.promised = first, .rank = {Epoch{}, 50}, .is_sure = true}});
  EXPECT_EQ(voter.offset_min(), 50);
  data.is_linked = data.is_receiving = true;
  Actions actions;
  voter.tick(data, now + Voter::kRepeat, actions);
  ASSERT_NE(find<AskState>(actions), nullptr);
  EXPECT_EQ(find<AskPromise>(after(Answered{"c", {.promised = first}})), nullptr);
  EXPECT_NE(find<AskPromise>(after(Answered{"b", {.promised = first, .rank = {Epoch{}, 20}}})),
            nullptr);
}

// Of five voters, one may confirm for a leader that was elected without it, lose its data, and hear
// of an earlier leader that is cut off from the others.
TEST_F(VoterTest, does_not_go_back_to_an_earlier_leader_after_a_restart) {
  const Actions heard = after(LeaderHeard{1, {Epoch{5}, "b"}, 0});
  ASSERT_NE(find<Persist>(heard), nullptr);
  EXPECT_TRUE(std::holds_alternative<Reply>(heard.back()));
  voter = Voter(find<Persist>(heard)->promise, false);
  voter.set_voters("a", {"a", "b", "c"});
  data = {.rank = {Epoch{4}, 10}, .leader = Epoch{4}, .is_linked = true};
  after(LeaderHeard{2, {Epoch{4}, "c"}, 10});
  EXPECT_FALSE(voter.is_sure());
}

TEST_F(VoterTest, confirmations_count_once_the_voter_has_promised_the_epoch) {
  data.rank.offset = 100;
  lead();
  after(MarkerWritten{100});
  after(Confirmed{"c", 100});
  EXPECT_EQ(voter.certain(), 0);
  Actions actions;
  voter.tick(data, now + Voter::kRepeat, actions);
  EXPECT_NE(find<Announce>(actions), nullptr) << "it is told soon";
  after(Answered{"c", {.promised = voter.promise()}});
  EXPECT_EQ(voter.certain(), 100);
}

TEST_F(VoterTest, candidates_of_the_same_epoch_ask_for_a_later_one) {
  after(LeadOrdered{});
  Answer rival{.promised = {voter.promise().epoch, "b"}, .is_sure = true, .has_leader = true};
  after(Answered{"b", rival});
  now += Voter::kRepeat;
  Actions actions;
  voter.tick(data, now, actions);
  EXPECT_EQ(find<AskPromise>(after(Answered{"b", rival})), nullptr) << "b has a majority";
  rival.has_leader = false;
  const Actions asked = after(Answered{"b", rival});
  ASSERT_NE(find<AskPromise>(asked), nullptr);
  EXPECT_GT(find<AskPromise>(asked)->wanted.epoch, rival.promised.epoch);
}

// A voter that promised itself an epoch and died can follow only later ones.
TEST_F(VoterTest, leads_a_later_epoch_if_a_voter_cannot_follow_this_one) {
  lead();
  data.rank.epoch = voter.promise().epoch;
  after(Answered{"b", {.promised = voter.promise(), .rank = data.rank, .has_leader = true}});
  after(Answered{"c", {.promised = {Epoch{7}, "c"}}});
  now += Voter::kTurn + 1ms;
  Actions actions;
  voter.tick(data, now, actions);
  ASSERT_NE(find<AskPromise>(actions), nullptr);
  EXPECT_EQ(find<AskPromise>(actions)->wanted.epoch, Epoch{8});
}

TEST_F(VoterTest, asks_the_others_while_its_own_disk_works) {
  const Actions asked = after(LeadOrdered{});
  ASSERT_TRUE(std::holds_alternative<Persist>(asked.back()));
  EXPECT_NE(find<AskPromise>(asked), nullptr);
}

TEST_F(VoterTest, epochs_neither_leap_to_their_end_nor_pass_it) {
  after(PromiseAsked{1, {kLastEpoch, "b"}});
  EXPECT_EQ(voter.promise(), Promise{});
  voter = Voter({kLastEpoch, "b"}, true);
  voter.set_voters("a", {"a", "b", "c"});
  EXPECT_EQ(find<AskPromise>(after(LeadOrdered{})), nullptr);
}

TEST(VoterFile, is_read_as_it_was_written) {
  const VoterFile file{{Epoch{7}, "10.0.0.1:6379"}, true};
  EXPECT_EQ(parse_voter_file(to_text(file)).value(), file);
  EXPECT_EQ(parse_voter_file(to_text(VoterFile())).value(), VoterFile());
  EXPECT_EQ(parse_voter_file(" epoch\t7 \r\n  \ncandidate  10.0.0.1:6379 \ncomplete yes ").value(),
            file);
  EXPECT_FALSE(parse_voter_file("complete yes\n"));
  EXPECT_FALSE(parse_voter_file("epoch 5\nlater 1\n"));
}

TEST(VoterFile, seat_and_mark_are_read_as_they_were_written) {
  const Seat seat{"h:1", {"0123abcd", true, Epoch{7}, 2, {"h:1", "[::1]:2"}}, {{"h:1"}}};
  EXPECT_EQ(parse_seat(to_text(seat)).value(), seat);
  EXPECT_EQ(parse_seat(to_text(Seat{})).value(), Seat{});
  for (const char* const wrong :
       {"0123abcd bound 7 2 h", "0123abcd bound 7 2 h:1 h:1", "x bound 7 2 h:1",
        "0123abcd bound 7 2", "- bound 0 0 h:1", "- open 7 2 h:1"})
    EXPECT_FALSE(parse_roster(wrong)) << wrong;
  EXPECT_EQ(parse_mark(to_mark({Epoch{7}, 99})), (Rank{Epoch{7}, 99}));
  EXPECT_EQ(parse_mark(std::string(49, '\0')), Rank{});
}

}  // namespace
}  // namespace banyan::quorum_mode
