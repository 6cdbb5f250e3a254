// A node whose process has ended: what counts as evidence, and whose.
#include "protocols/cluster/election.h"
#include "protocols/cluster/failures.h"
#include "protocols/cluster/links.h"
#include "protocols/cluster/parts_for_test.h"

namespace banyan::cluster {
namespace {

// The process of a ends. Its voters are a, b and c, its replicas x and y.
struct EndedTest : PartsForTest {
  explicit EndedTest(char self = 'b') : PartsForTest(self) {
    node('a').its_link = kItsLink;
    for (const char c : {'x', 'y'}) {
      node(c).offset = 100;
      node(c).is_ours = true;
      node(c).set(kExtensions, true);
    }
  }

  void close(LinkId link, bool is_refused = false) {
    Step now_step = step();
    on_closed({link, is_refused}, now_step);
  }
  void refuse() { close({node('a').link}, true); }
  void tick_after(Duration time) {
    now += time;
    for (const char c : {'b', 'c', 'x', 'y'}) node(c).heard_at = now;
    Step now_step = step();
    keep_links(now_step);
  }
  void end_process() {
    close({kItsLink, true});
    close({node('a').link});
    refuse();
  }
  void end_for_good() {
    end_process();
    tick_after(quorum::kRestartMax);
    refuse();
  }
  bool has_ended() { return cluster::has_ended(node('a'), awake()); }
  void report(char voter) {
    Step now_step = step();
    on_end_report(node('a'), node(voter), now_step);
  }
  bool has_failed() { return node('a').has(kFailed); }

  static constexpr std::uint64_t kItsLink = 77;
};
struct EndedForReplica : EndedTest {
  EndedForReplica() : EndedTest('x') {}
};

TEST_F(EndedTest, is_no_process_behind_a_firewall_that_resets_both_links) {
  Step now_step = step();
  for (const LinkId link : {LinkId{kItsLink, true}, LinkId{node('a').link}})
    on_closed({.link = link, .is_reset = true}, now_step);
  refuse();
  tick_after(quorum::kRestartMax);
  refuse();
  EXPECT_FALSE(has_ended());
}

TEST_F(EndedTest, is_a_process_whose_machine_refuses_connections_for_longer_than_a_restart) {
  end_process();
  EXPECT_FALSE(has_ended());
  tick_after(quorum::kRestartMax - 20ms);
  EXPECT_EQ(node('a').link, 0U) << "asked too early";
  tick_after(20ms);
  refuse();
  EXPECT_TRUE(has_ended());
  now += quorum::kRefusalFresh + 1ms;
  EXPECT_FALSE(has_ended()) << "it may run again";
}

TEST_F(EndedTest, is_none_that_is_back) {
  end_process();
  tick_after(quorum::kRestartMax);
  Step now_step = step();
  on_connected(node('a').link, now_step);
  on_answer(node('a'), now_step);
  tick_after(1s);
  EXPECT_FALSE(has_ended());
}

TEST_F(EndedTest, is_none_that_hangs_or_cannot_be_reached) {
  end_process();
  tick_after(quorum::kRestartMax);
  close({node('a').link});  // the attempt has taken too long
  tick_after(quorum::kRestartMax);
  refuse();
  EXPECT_FALSE(has_ended());
}

// A firewall that refuses new connections leaves the one that the node has opened.
TEST_F(EndedTest, is_none_that_still_has_a_link_to_us) {
  close({node('a').link});
  refuse();
  tick_after(quorum::kRestartMax);
  refuse();
  EXPECT_FALSE(has_ended());
  close({kItsLink, true});
  EXPECT_TRUE(has_ended());
}

// It takes the connection, but does not live to answer.
TEST_F(EndedTest, may_be_a_process_that_took_a_last_connection) {
  close({kItsLink, true});
  close({node('a').link});
  Step now_step = step();
  on_connected(node('a').link, now_step);
  now += 1ms;
  close({node('a').link});
  tick_after(quorum::kRestartMax);
  refuse();
  EXPECT_TRUE(has_ended());
}

TEST_F(EndedTest, fails_when_a_majority_says_so) {
  end_for_good();
  EXPECT_FALSE(has_failed());
  EXPECT_EQ(std::get<Gossip>(sent(MessageType::ping).back().body).ended, std::vector{id('a')});
  report('x');
  EXPECT_FALSE(has_failed()) << "x is no voter";
  report('c');
  EXPECT_TRUE(has_failed());
  EXPECT_EQ(sent(MessageType::fail).size(), 3U);
}

// Redis reports only silence.
TEST_F(EndedTest, does_not_fail_by_reports_that_it_is_silent) {
  end_for_good();
  Step now_step = step();
  on_report(node('a'), node('c'), true, now_step);
  EXPECT_FALSE(has_failed());
}

TEST_F(EndedTest, does_not_fail_early_if_no_replica_can_take_its_place) {
  node('x').set(kNoFailover, true);
  node('y').offset = 0;
  end_for_good();
  report('c');
  EXPECT_FALSE(has_failed());
}

TEST_F(EndedTest, is_no_failure_on_the_word_of_others_alone) {
  report('a');
  report('c');
  EXPECT_FALSE(has_failed());
}

TEST_F(EndedTest, gets_its_replica_a_vote_at_once_although_it_was_just_heard) {
  end_for_good();
  report('c');
  Header request = header('x', 1, set(slots_of('a')), 'a');
  request.current_epoch = Epoch{4};
  Step now_step = step();
  now_step.see_epoch(request.current_epoch);
  on_vote_request(node('x'), request, now_step);
  store();
  tell_votes(now_step);
  EXPECT_EQ(sent(MessageType::vote).size(), 1U);
}

TEST_F(EndedForReplica, is_replaced_as_soon_as_the_other_replica_has_said_how_much_it_has) {
  end_for_good();
  report('b');
  report('c');
  ASSERT_TRUE(has_failed());
  const auto run = [&] {
    Step now_step = step();
    run_election(now_step);
  };
  run();
  state.election.start = awake();  // the random part of the delay is over
  run();
  EXPECT_EQ(state.election.state, Election::State::waiting);
  node('y').answered_at = now;
  run();
  EXPECT_EQ(state.election.state, Election::State::storing);
}

}  // namespace
}  // namespace banyan::cluster
