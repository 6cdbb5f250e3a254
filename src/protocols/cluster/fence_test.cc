// Early failover: when a primary stops, and when a replica may ask for its place.
#include "protocols/cluster/fence.h"

#include "protocols/cluster/election.h"
#include "protocols/cluster/failures.h"
#include "protocols/cluster/links.h"
#include "protocols/cluster/parts_for_test.h"
#include "protocols/cluster/vanished.h"

namespace banyan::cluster {
namespace {

struct WatchingTest : PartsForTest {
  explicit WatchingTest(char self) : PartsForTest(self) {
    state.settings.watches = true;
    state.settings.node_timeout = 15s;
    for (auto& [name, each] : state.nodes) {
      each.marks.watches = true;
      each.offset = 100;
    }
  }

  void answer(char who, Marks marks = {}) {
    Step now_step = step();
    node(who).pings.assign(1, now);
    on_answer(node(who), now_step);
    node(who).vanishing.end();
    on_fence_answer(node(who), marks, now_step);
  }
  // At each tick the nodes `answering` answer, and the kernels of `vanished` acknowledge nothing.
  void pass(Duration length, Bytes answering, Bytes vanished = {}) {
    for (const Instant end = now + length; now < end;) {
      now += 100ms;
      for (const char who : answering) answer(who);
      for (const char who : vanished) node(who).vanishing.report(1h, step().now);
      Step now_step = step();
      watch_machines(now_step);
      keep_fence(now_step);
    }
  }
};

struct FenceOfPrimary : WatchingTest {
  FenceOfPrimary() : WatchingTest('a') {}
  bool is_open() const { return now < state.fence_at; }
};

TEST_F(FenceOfPrimary, closes_before_others_can_find_that_it_has_vanished) {
  pass(1s, "xy");
  pass(kFenceLength, "");
  EXPECT_FALSE(is_open());
  EXPECT_FALSE(state.is_cut_off) << "the others may be frozen: clients wait";
  pass(2s, "", "bcxy");
  EXPECT_TRUE(state.is_cut_off);
  answer('b');
  EXPECT_TRUE(is_open());
}

TEST_F(FenceOfPrimary, stays_open_while_its_deputies_answer_and_costs_the_voters_nothing) {
  pass(10s, "xy");
  EXPECT_TRUE(is_open());
  EXPECT_EQ(node('b').pinged_at, Instant{});
}

TEST_F(FenceOfPrimary, stays_open_while_a_majority_answers) {
  pass(1s, "xy");
  pass(5s, "yb");
  EXPECT_TRUE(is_open());
  pass(2s, "y");
  EXPECT_FALSE(is_open());
  answer('b', {.disowns = true});
  EXPECT_FALSE(is_open());
}

TEST_F(FenceOfPrimary, outlasts_the_term_of_a_deputy_until_a_majority_answers) {
  pass(1s, "xy");
  pass(2 * kDeputyTerm, "y");
  EXPECT_FALSE(is_open());
  pass(100ms, "yb");
  EXPECT_FALSE(node('x').deputy_until);
}

TEST_F(FenceOfPrimary, does_not_exist_without_a_majority_that_votes_early) {
  node('b').marks.watches = false;
  pass(1s, "xy");
  EXPECT_EQ(state.fence_at, Instant::max());
}

TEST_F(FenceOfPrimary, does_not_exist_if_a_timeout_was_set) {
  state.settings.watches = false;
  restore_fence(state, now);
  pass(1s, "xy");
  EXPECT_EQ(state.fence_at, Instant::max());
}

TEST_F(FenceOfPrimary, is_closed_after_a_restart) {
  restore_fence(state, now);
  pass(100ms, "");
  EXPECT_FALSE(is_open());
}

struct EarlyCandidate : WatchingTest {
  EarlyCandidate() : WatchingTest('x') {
    node('a').marks.is_deputy = true;
    answer('a', {.is_deputy = true});
  }
  bool may_ask_after_reports(Bytes voters) {
    Step now_step = step();
    for (const char who : voters) {
      node(who).marks.has_vanished = true;
      on_vanished_marks(node(who), now_step);
    }
    return may_replace_early(now_step);
  }
};

TEST_F(EarlyCandidate, needs_its_own_evidence_and_that_of_a_majority) {
  pass(1s, "", "a");
  EXPECT_TRUE(sent(MessageType::ping).back().header.marks.suspects);
  EXPECT_FALSE(may_ask_after_reports("bc"));
  pass(1100ms, "", "a");
  EXPECT_FALSE(may_ask_after_reports("by"));
  EXPECT_TRUE(may_ask_after_reports("c"));
}

TEST_F(EarlyCandidate, does_not_suspect_a_frozen_primary) {
  pass(5s, "");
  EXPECT_EQ(node('b').pinged_at, Instant{});
  EXPECT_FALSE(may_ask_after_reports("bc"));
}

TEST_F(EarlyCandidate, takes_a_broken_link_that_cannot_be_opened_again_for_evidence) {
  Step now_step = step();
  on_closed({{node('a').link}}, now_step);
  pass(2s, "");
  EXPECT_TRUE(may_ask_after_reports("bc"));
}

TEST_F(EarlyCandidate, must_be_a_deputy) {
  pass(kDeputyTerm, "", "a");
  EXPECT_FALSE(may_ask_after_reports("bc"));
}

TEST_F(EarlyCandidate, serves_when_a_majority_of_the_others_knows_and_waits_if_that_is_late) {
  state.led_since = now;
  state.early_win = EarlyWin{.votes_last_until = now + 1s, .fenced_until = now + kDeputyTerm};
  const auto is_fenced_after = [&](Duration length, Bytes answering) {
    pass(length, answering);
    Step now_step = step();
    return is_predecessor_fenced(now_step);
  };
  node('x').flags = kPrimary;
  std::swap(node('x').slots, node('a').slots);
  EXPECT_FALSE(is_fenced_after(100ms, "b"));
  EXPECT_FALSE(is_fenced_after(1s, "c"));
  EXPECT_TRUE(is_fenced_after(quorum::kVanishedAfter, ""));
}

struct EarlyVoter : WatchingTest {
  EarlyVoter() : WatchingTest('b') {}
  std::size_t votes_after_request(bool is_deputy) {
    Header request = header('x', 1, set(slots_of('a')), 'a');
    request.current_epoch = state.current_epoch = quorum::next(state.current_epoch);
    request.marks.is_deputy = is_deputy;
    Step now_step = step();
    on_vote_request(node('x'), request, now_step);
    store();
    tell_votes(now_step);
    return sent(MessageType::vote).size();
  }
  bool disowns() {
    Step now_step = step();
    return gossip(MessageType::pong, &node('a'), now_step).header.marks.disowns;
  }
};

TEST_F(EarlyVoter, votes_for_a_deputy_on_its_own_evidence_and_then_disowns_the_primary) {
  node('a').suspected_until = awake() + 10s;
  pass(1s, "", "a");
  EXPECT_EQ(votes_after_request(true), 0U);
  pass(1s, "", "a");
  EXPECT_EQ(votes_after_request(false), 0U);
  EXPECT_FALSE(disowns());
  EXPECT_EQ(votes_after_request(true), 1U);
  EXPECT_TRUE(disowns());
  now += kDisowning;
  EXPECT_FALSE(disowns());
}

TEST_F(EarlyVoter, may_have_voted_before_its_restart) {
  restore_fence(state, now);
  EXPECT_TRUE(disowns());
}

}  // namespace
}  // namespace banyan::cluster
