#include "protocols/cluster/election.h"

#include "protocols/cluster/failures.h"
#include "protocols/cluster/links.h"
#include "protocols/cluster/parts_for_test.h"

namespace banyan::cluster {
namespace {

struct Candidate : PartsForTest {
  Candidate() : PartsForTest('x') { node('a').set(kFailed, true); }

  void run_for(Duration length) {
    for (const Instant end = now + length; now < end; now += 100ms) run();
  }
  void run() {
    Step now_step = step();
    run_election(now_step);
  }
  void run_until_asking() {
    run_for(400ms);
    store();
    run();
    ASSERT_EQ(state.election.state, Election::State::asking);
  }
  void vote(char who, Epoch epoch) {
    Header header = this->header(who, 3, {});
    header.current_epoch = epoch;
    Step now_step = step();
    on_vote(node(who), header, now_step);
  }
};

struct Voter : PartsForTest {
  Voter() : PartsForTest('b') {
    node('a').set(kFailed, true);
    node('a').heard_at = now - 5s;
  }
  void ask(char who, unsigned epoch, std::uint8_t flags = 0) {
    Header request = header(who, 1, set(slots_of('a')), 'a');
    request.current_epoch = Epoch{epoch};
    request.message_flags = flags;
    Step now_step = step();
    now_step.see_epoch(request.current_epoch);
    on_vote_request(node(who), request, now_step);
  }
  std::size_t votes() {
    Step now_step = step();
    tell_votes(now_step);
    return sent(MessageType::vote).size();
  }
};

TEST_F(Candidate, compares_histories_instead_of_their_offsets) {
  const std::string old(40, '1'), ours(40, '2'), later(40, '3');
  state.data.history = {.line = {{old, 50}, {ours, 100}}, .last_write = {{ours, 90}}};
  const auto rank = [&](const quorum::History& history, std::uint32_t age_s) {
    node('y').offset = static_cast<std::uint64_t>(history.line.back().offset);
    node('y').copy = {history, age_s};
    state.election = {};
    run();
    return state.election.rank;
  };
  EXPECT_EQ(rank({{{old, 900}}, {{old, 40}}}, 0), 0U) << "only pings have made its log longer";
  EXPECT_EQ(rank({{{ours, 95}, {later, 9}}, {{later, 9}}}, 60), 1U) << "it contains our data";
  const quorum::History diverged{{{old, 900}}, {{old, 900}}};
  EXPECT_EQ(rank(diverged, 60), 0U);
  state.settings.validity_factor = 0;
  state.data.silence = 70s;
  EXPECT_EQ(rank(diverged, 60), 1U);
}

TEST_F(Candidate, tells_its_history_only_to_replicas_of_its_shard_that_run_banyan) {
  state.data.history = {.line = {{std::string(40, '1'), 100}}};
  const auto told = [&](char who, bool is_ours) {
    node(who).set(kExtensions, true);
    node(who).is_ours = is_ours;
    Step now_step = step();
    const Message sent = gossip(MessageType::ping, &node(who), now_step);
    return std::get<Gossip>(decode(encode(sent)).value().body).copy;
  };
  EXPECT_EQ(told('y', true), CopyReport{*state.data.history});
  EXPECT_FALSE(told('y', false));
  EXPECT_FALSE(told('b', true));
}

TEST_F(Candidate, lets_those_go_first_that_a_person_prefers) {
  const auto rank = [&] {
    state.election = {};
    run();
    return state.election.rank;
  };
  node('y').offset = state.data.offset;
  EXPECT_EQ(rank(), 0U) << "x comes before y";
  node('y').priority = 10;
  EXPECT_EQ(rank(), 1U);
  node('y').offset -= 1;
  EXPECT_EQ(rank(), 0U) << "data count more";
}

TEST_F(Candidate, asks_when_its_epoch_is_on_disk_and_leads_when_a_majority_votes) {
  run_for(400ms);
  EXPECT_EQ(state.election.state, Election::State::storing);
  EXPECT_TRUE(sent(MessageType::vote_request).empty());
  store();
  run();
  EXPECT_EQ(sent(MessageType::vote_request).size(), 4U);
  vote('b', state.election.epoch);
  EXPECT_FALSE(state.self().is_primary());
  vote('c', state.election.epoch);
  EXPECT_TRUE(state.self().is_primary());
  EXPECT_EQ(state.self().slots, set(slots_of('a')));
  EXPECT_EQ(state.self().config_epoch, Epoch{4});
}

TEST_F(Candidate, counts_no_vote_twice_and_none_of_another_election) {
  run_until_asking();
  vote('b', Epoch{3});
  vote('c', Epoch{5});
  vote('b', Epoch{4});
  vote('b', Epoch{4});
  vote('y', Epoch{4});  // no voter
  EXPECT_FALSE(state.self().is_primary());
}

TEST_F(Candidate, without_a_whole_copy_does_not_ask) {
  state.data.is_whole = false;
  run_for(10s);
  EXPECT_EQ(state.election.state, Election::State::none);
}

TEST_F(Candidate, waits_for_the_one_with_more_data) {
  node('y').offset = 101;
  run_for(400ms);
  EXPECT_EQ(state.election.state, Election::State::waiting);
  run_for(500ms);
  EXPECT_EQ(state.election.state, Election::State::storing);
}

TEST_F(Candidate, lets_one_go_first_that_stands_where_the_primary_stood) {
  node('a').labels.zone = node('y').labels.zone = "here";
  node('y').offset = state.data.offset;
  run_for(400ms);
  EXPECT_EQ(state.election.state, Election::State::waiting);
  run_for(500ms);
  EXPECT_EQ(state.election.state, Election::State::storing);
}

TEST_F(Candidate, tries_again_soon_in_a_new_epoch) {
  run_until_asking();
  run_for(900ms);
  EXPECT_EQ(state.election.epoch, Epoch{5});
}

TEST_F(Candidate, does_not_wait_any_more_for_one_that_has_failed) {
  node('y').offset = 101;
  run_for(400ms);
  ASSERT_EQ(state.election.state, Election::State::waiting);
  node('y').set(kFailed, true);
  run();
  EXPECT_EQ(state.election.state, Election::State::storing);
}

// Else each round ends before its votes arrive, and the next ones become longer only step by step.
TEST_F(Candidate, waits_for_voters_whose_disks_are_slow) {
  const auto ask_again = [&] {
    store();
    run();
    ASSERT_EQ(state.election.state, Election::State::asking);
  };
  run_until_asking();
  run_for(900ms);
  ask_again();
  run_for(900ms);
  ASSERT_EQ(state.election.epoch, Epoch{5});
  vote('b', Epoch{4});
  EXPECT_TRUE(state.election.votes.empty()) << "that was for another election";
  run_for(1500ms);
  EXPECT_EQ(state.election.epoch, Epoch{5}) << "it takes two seconds to vote";
  vote('b', Epoch{5});
  vote('c', Epoch{5});
  EXPECT_TRUE(state.self().is_primary());
}

TEST_F(Candidate, says_once_why_it_does_not_take_over) {
  const auto count = [&](const char* what) {
    return std::ranges::count_if(out, [&](const Action& action) {
      const LogLine* line = std::get_if<LogLine>(&action);
      return line && line->text.starts_with("This replica is unable to failover at present: ") &&
             line->text.contains(what);
    });
  };
  state.data.is_whole = false;
  run_for(1s);
  EXPECT_EQ(count("never completed a synchronisation"), 1);
  state.data.is_whole = true;
  state.data.silence = kNeverHeard;
  run_for(1s);
  EXPECT_EQ(count("has not reached its primary since it was restarted"), 1);
  state.data.silence = 100s;
  run_for(1s);
  EXPECT_EQ(count("has been down for longer than"), 1);
  state.settings.no_failover = true;
  run_for(1s);
  EXPECT_EQ(count("failover is disabled by"), 1);
  EXPECT_EQ(count(""), 4);
  node('a').set(kFailed, false);
  run_for(1s);
  node('a').set(kFailed, true);
  run_for(1s);
  EXPECT_EQ(count("failover is disabled by"), 2) << "once for each failure";
}

TEST_F(Voter, votes_once_in_an_epoch_and_tells_it_when_it_is_on_disk) {
  ask('x', 4);
  EXPECT_EQ(votes(), 0U);
  ask('y', 4);
  store();
  EXPECT_EQ(votes(), 1U);
  EXPECT_EQ(sent(MessageType::vote)[0].header.current_epoch, Epoch{4});
}

// Otherwise two replicas could win one epoch: one with the old voter's vote, one with the new
// voter's.
TEST_F(Voter, does_not_vote_again_in_the_place_of_another) {
  state.votes_above.reset();
  ask('x', 4);
  state.votes_above = Epoch{5};
  ask('x', 5);
  store();
  EXPECT_EQ(votes(), 0U);
  ask('x', 6);
  store();
  EXPECT_EQ(votes(), 1U);
}

TEST_F(Voter, keeps_its_vote_to_itself_when_the_primary_came_back_meanwhile) {
  ask('x', 4);
  node('a').heard_at = now;
  store();
  EXPECT_EQ(votes(), 0U);
}

// Otherwise both would win, one after the other.
TEST_F(Voter, tells_only_its_last_choice_after_its_disk_was_busy) {
  ask('x', 4);
  now += 2s;
  ask('y', 5);
  store();
  ASSERT_EQ(votes(), 1U);
  EXPECT_EQ(sent(MessageType::vote)[0].header.current_epoch, Epoch{5});
}

// Otherwise it would be asked again only in the next round, seconds later.
TEST_F(Voter, votes_when_it_notices_the_failure_after_the_candidate) {
  node('a').set(kFailed, false);
  node('a').heard_at = now - 900ms;
  const auto look_again = [&] {
    Step now_step = step();
    judge_requests(now_step);
    store();
    return votes();
  };
  ask('x', 4);
  EXPECT_EQ(look_again(), 0U);
  now += 100ms;
  node('a').set(kFailed, true);
  EXPECT_EQ(look_again(), 1U);
  EXPECT_TRUE(state.vote_requests.empty());
  node('a').set(kFailed, false);
  ask('y', 5);
  now += 3s;
  EXPECT_EQ(look_again(), 1U) << "y does not wait any more";
  EXPECT_TRUE(state.vote_requests.empty());
}

TEST_F(Voter, refuses_while_it_hears_the_primary_unless_that_hands_over) {
  node('a').heard_at = now;
  ask('x', 4);
  store();
  EXPECT_EQ(votes(), 0U);
  ask('x', 4, kForced);
  store();
  EXPECT_EQ(votes(), 1U);
}

TEST_F(Voter, tells_a_candidate_the_newer_owner_of_its_slots) {
  claim('y', 4, set(slots_of('a')));
  ask('x', 5);
  store();
  EXPECT_EQ(votes(), 0U);
  EXPECT_EQ(sent(MessageType::update).size(), 1U);
}

// If it were elected without knowing these slots, they would lose their owner.
TEST_F(Voter, tells_a_candidate_which_slots_its_primary_has_taken_on) {
  node('a').slots.add(Slot{300});
  ask('x', 4);
  store();
  EXPECT_EQ(votes(), 0U);
  ASSERT_EQ(sent(MessageType::update).size(), 1U);
  EXPECT_EQ(std::get<Ownership>(sent(MessageType::update)[0].body).id, id('a'));
}

TEST_F(Voter, without_slots_is_none) {
  node('b').slots = {};
  ask('x', 4);
  store();
  EXPECT_EQ(votes(), 0U);
}

// One of four primaries owns no slots: three voters, and a majority of two.
TEST_F(Voter, finds_a_node_failed_when_a_majority_of_slot_owners_says_so) {
  Node& failing = node('x');
  failing.set(kSilent, true);
  node('y').flags = kPrimary;
  Step now_step = step();
  on_report(failing, node('y'), true, now_step);
  EXPECT_FALSE(failing.has(kFailed));
  on_report(failing, node('c'), true, now_step);
  EXPECT_TRUE(failing.has(kFailed));
  EXPECT_EQ(sent(MessageType::fail).size(), 4U);
}

TEST_F(Voter, does_not_believe_in_the_failure_of_a_node_it_hears) {
  Step now_step = step();
  on_fail_message(id('c'), now_step);
  EXPECT_FALSE(node('c').has(kFailed));
  node('c').heard_at = now - 1s;
  on_fail_message(id('c'), now_step);
  EXPECT_TRUE(node('c').has(kFailed));
}

// FAIL is sent once. A busy node may read it just after the last messages of the dead one.
TEST_F(Voter, believes_a_failure_as_soon_as_it_hears_no_more_of_the_node) {
  const auto pass = [&](Duration time) {
    now += time;
    Step now_step = step();
    believe_failure(node('b'), now_step);
    believe_failure(node('c'), now_step);
  };
  Step now_step = step();
  on_fail_message(id('c'), now_step);
  pass(400ms);
  EXPECT_FALSE(node('c').has(kFailed));
  pass(100ms);
  EXPECT_TRUE(node('c').has(kFailed));
  // A node that continues to send has not failed, even if it falls silent later.
  node('y').heard_at = now;
  Step later = step();
  on_fail_message(id('y'), later);
  now += 100ms;
  node('y').heard_at = now;
  now += 5s;
  Step much_later = step();
  believe_failure(node('y'), much_later);
  EXPECT_FALSE(node('y').has(kFailed));
}

}  // namespace
}  // namespace banyan::cluster
