#include "protocols/cluster/comeback.h"

#include "protocols/cluster/handover.h"
#include "protocols/cluster/parts_for_test.h"

namespace banyan::cluster {
namespace {

// The log of a ends at 100.
struct RestartedPrimary : PartsForTest {
  RestartedPrimary() : PartsForTest('a') {
    state.comeback_until = now + kComebackMax;
    for (const char c : {'b', 'x', 'y'}) node(c).is_ours = true;
  }
  void tell_offset(char who, std::uint64_t offset) {
    node(who).offset = offset;
    node(who).answered_at = now;
  }
  void run_behind() {
    state.data.is_behind = true;
    Step now_step = step();
    run_comeback(now_step);
  }
  std::vector<NodeId> receivers(MessageType type) const {
    std::vector<NodeId> result;
    for (const Action& action : out)
      if (const auto* send = std::get_if<Send>(&action); send && send->message->header.type == type)
        result.push_back(state.links.at(send->link.number));
    return result;
  }
};

TEST_F(RestartedPrimary, waits_for_replicas_that_may_have_more_but_not_for_ever) {
  tell_offset('x', 100);
  EXPECT_TRUE(waits_for_replicas(step())) << "y has not answered";
  tell_offset('y', 100);
  EXPECT_FALSE(waits_for_replicas(step()));
  tell_offset('y', 101);
  EXPECT_TRUE(waits_for_replicas(step()));
  now += kComebackMax;
  EXPECT_FALSE(waits_for_replicas(step()));
}

TEST_F(RestartedPrimary, waits_for_a_loading_replica_until_that_falls_silent) {
  tell_offset('x', 200);
  node('y').set(kFailed, true);
  for (int second = 0; second < 600; ++second, now += 1s) {
    Step now_step = step();
    on_load_seen({id('y'), true}, now_step);
    run_behind();
  }
  EXPECT_TRUE(describe_wait(state, now).contains("is loading"));
  EXPECT_TRUE(receivers(MessageType::handover).empty());
  now += kComebackMax;
  run_behind();
  EXPECT_EQ(describe_wait(state, now), "");
  EXPECT_EQ(receivers(MessageType::handover), std::vector{id('x')});
}

TEST_F(RestartedPrimary, gives_a_replica_that_has_loaded_time_to_connect) {
  for (const char c : {'x', 'y'}) tell_offset(c, 100);
  Step now_step = step();
  for (const bool is_loading : {true, false}) on_load_seen({id('y'), is_loading}, now_step);
  EXPECT_TRUE(waits_for_replicas(step()));
  now += 2s;
  tell_offset('y', 100);
  EXPECT_FALSE(waits_for_replicas(step()));
}

TEST_F(RestartedPrimary, offers_its_slots_to_the_replica_with_the_most_data) {
  tell_offset('x', 200);
  run_behind();
  EXPECT_TRUE(receivers(MessageType::handover).empty()) << "y has not answered";
  tell_offset('y', 300);
  run_behind();
  EXPECT_EQ(receivers(MessageType::handover), std::vector{id('y')});
}

TEST_F(RestartedPrimary, gives_a_replica_that_is_starting_time_before_it_chooses_another) {
  tell_offset('x', 200);
  run_behind();
  now += kComebackMax / 2;
  run_behind();
  EXPECT_TRUE(receivers(MessageType::handover).empty());
  now += kComebackMax / 2;
  run_behind();
  EXPECT_EQ(receivers(MessageType::handover), std::vector{id('x')});
}

TEST_F(RestartedPrimary, tells_the_servers_of_redis_that_it_has_failed) {
  node('y').is_ours = false;
  tell_offset('x', 200);
  tell_offset('y', 300);
  run_behind();
  EXPECT_EQ(receivers(MessageType::fail), (std::vector{id('c'), id('y')}));
}

TEST_F(RestartedPrimary, names_the_remedy_if_the_replica_with_the_data_must_not_take_over) {
  node('y').set(kNoFailover, true);
  tell_offset('x', 100);
  tell_offset('y', 300);
  run_behind();
  EXPECT_FALSE(find<LogLine>()) << "a replica that has just started may yet become able to";
  now += 10s;
  run_behind();
  EXPECT_TRUE(receivers(MessageType::handover).empty());
  ASSERT_TRUE(find<LogLine>());
  EXPECT_TRUE(find<LogLine>()->text.contains("CLUSTER FAILOVER"));
}

TEST_F(RestartedPrimary, has_no_copy_of_the_data_when_it_has_handed_over) {
  run_behind();
  Step now_step = step();
  on_handover_request(node('x'), now_step);
  on_paused(100, now_step);
  claim('x', 4, set(slots_of('a')));
  EXPECT_FALSE(state.inherits);
  ASSERT_TRUE(find<Follow>());
  EXPECT_EQ(find<Follow>()->move, Move::failover);
}

struct ReplicaOfRestarted : PartsForTest {
  ReplicaOfRestarted() : PartsForTest('x') { state.fed_by = id('a'); }
};

TEST_F(ReplicaOfRestarted, gives_up_a_link_to_the_earlier_process) {
  state.data.silence = 2s;
  Step now_step = step();
  on_comeback_marks(node('a'), now_step);
  EXPECT_FALSE(find<Reconnect>());
  node('a').marks.has_restarted = true;
  on_comeback_marks(node('a'), now_step);
  EXPECT_TRUE(find<Reconnect>());
}

TEST_F(ReplicaOfRestarted, takes_over_whatever_the_age_of_its_data_is) {
  state.data.silence = kNeverHeard;
  node('a').marks.is_behind = true;
  node('a').set(kFailed, true);
  Step now_step = step();
  on_handover_request(node('a'), now_step);
  on_paused_primary(header('a', 1, {}), now_step);
  EXPECT_TRUE(state.handover.can_start);
}

TEST_F(ReplicaOfRestarted, that_was_its_predecessor_is_the_last_choice_when_it_is_behind) {
  node('a').offset = 10;
  const auto told_offset = [&](bool has_claim) {
    state.data = {.offset = 100, .primary = id('a'), .has_claim = has_claim};
    judge_own_data(state);
    return state.data.told_offset();
  };
  EXPECT_EQ(told_offset(true), 0U);
  node('a').marks.is_behind = true;
  EXPECT_EQ(told_offset(false), 0U) << "its data may be those of another shard";
  EXPECT_EQ(told_offset(true), 11U);
  EXPECT_TRUE(state.data.is_whole);
}

TEST_F(ReplicaOfRestarted, takes_the_slots_if_the_primary_returns_as_its_replica) {
  claim('a', 0, set(slots_of('a')), 'x');
  EXPECT_FALSE(node('x').is_primary()) << "the message may be old";
  claim('a', 0, set(slots_of('a')), 'x', true);
  EXPECT_TRUE(node('x').is_primary());
  EXPECT_EQ(node('x').slots, set(slots_of('a')));
  EXPECT_EQ(node('a').primary, id('x'));
}

TEST_F(ReplicaOfRestarted, gives_its_data_up_when_it_moves_to_another_shard) {
  Step now_step = step();
  follow(node('b'), now_step);
  EXPECT_EQ(find<Follow>()->move, Move::transfer);
}

}  // namespace
}  // namespace banyan::cluster
