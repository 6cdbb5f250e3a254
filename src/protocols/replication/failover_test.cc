#include "protocols/replication/failover.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace banyan::replication {
namespace {

using namespace failover;
using State = Failover::State;

const Address kFirst{"10.0.0.1", 6379};
const Address kSecond{"10.0.0.2", 6379};

struct FailoverTest : testing::Test {  // drives one by hand
  Failover failover;
  View node{.replicas = {{kFirst, 90, true}, {kSecond, 95, true}}, .log_end = 100};
  Replicas& replicas = node.replicas;
  Instant now{1000s};
  Actions actions;

  std::string begin(const Request& request) {
    actions.clear();
    const Result<> begun = failover.begin(request, true, node, now, actions);
    return begun ? "" : std::string(begun.error().text());
  }
  void after(const Event& event) {
    actions.clear();
    failover.on(event, node, now, actions);
  }
  void after(Duration wait) {
    now += wait;
    actions.clear();
    failover.tick(node, now, actions);
  }
  template <class T>
  const T* find() const {
    for (const Action& action : actions)
      if (const T* found = std::get_if<T>(&action)) return found;
    return nullptr;
  }
  bool said(Bytes text) const {
    return std::any_of(actions.begin(), actions.end(), [&](const Action& action) {
      const LogLine* log = std::get_if<LogLine>(&action);
      return log != nullptr && log->text.find(text) != std::string::npos;
    });
  }
  void until_in_progress() {
    ASSERT_EQ(begin({.target = kSecond}), "");
    replicas[1].acked = 100;
    after(WritesPaused{});
    ASSERT_EQ(failover.state(), State::in_progress);
  }
};

TEST_F(FailoverTest, ends_without_taking_the_role_back_when_an_election_overtakes_it) {
  until_in_progress();
  after(HandOverMoved{HandOver::asked});
  after(Overtaken{});
  EXPECT_TRUE(find<ResumeWrites>());
  EXPECT_FALSE(find<TakeBack>());
  EXPECT_EQ(failover.state(), State::idle);
}

TEST_F(FailoverTest, holds_writers_and_then_hands_over_to_a_replica_that_has_everything) {
  EXPECT_EQ(begin({}), "");
  EXPECT_TRUE(find<PauseWrites>());
  EXPECT_TRUE(said("FAILOVER begins to hand the primary role to any replica."));
  after(WritesPaused{});
  EXPECT_TRUE(find<RequestAcks>()) << "the next acknowledgement may be a second away";
  EXPECT_FALSE(find<Follow>()) << "no replica has everything";
  replicas[1].acked = 100;
  after(AcksMoved{});
  ASSERT_TRUE(find<Follow>());
  EXPECT_EQ(find<Follow>()->target, kSecond);
  EXPECT_TRUE(said("Replica 10.0.0.2:6379 has caught up. Handing the primary role over to it."));
  after(HandOverMoved{HandOver::asked});
  EXPECT_TRUE(actions.empty());
  after(HandOverMoved{HandOver::accepted});
  EXPECT_TRUE(find<ResumeWrites>());
  EXPECT_FALSE(find<TakeBack>());
  EXPECT_EQ(failover.state(), State::idle);
}

TEST_F(FailoverTest, holds_no_writers_while_the_target_cannot_search) {
  replicas[1] = {kSecond, 100, true, true};
  ASSERT_EQ(begin({.target = kSecond, .timeout = 60s}), "");
  EXPECT_TRUE(said("search indexes"));
  after(50s);
  EXPECT_TRUE(actions.empty());
  after(10s);
  EXPECT_TRUE(said("still building"));
  ASSERT_EQ(begin({.target = kSecond, .is_forced = true, .timeout = 1s}), "");
  after(1s);
  EXPECT_NE(find<Follow>(), nullptr);
}

TEST_F(FailoverTest, prefers_a_replica_that_can_search) {
  replicas[0] = {kFirst, 100, true, true};
  ASSERT_EQ(begin({}), "");
  after(WritesPaused{});
  EXPECT_EQ(find<Follow>(), nullptr);
  replicas[1].acked = 100;
  after(AcksMoved{});
  ASSERT_NE(find<Follow>(), nullptr);
  EXPECT_EQ(find<Follow>()->target, kSecond);
}

TEST_F(FailoverTest, waits_for_the_target_though_another_has_all) {
  EXPECT_EQ(begin({.target = kFirst}), "");
  replicas[1].acked = 100;
  after(WritesPaused{});
  EXPECT_FALSE(find<Follow>());
  replicas[0].acked = 137;  // with what asked it to acknowledge
  after(AcksMoved{});
  ASSERT_TRUE(find<Follow>());
  EXPECT_EQ(find<Follow>()->target, kFirst);
}

TEST_F(FailoverTest, holds_no_writers_while_all_replicas_are_far_behind) {
  node.log_end = 100'000'000;
  EXPECT_EQ(begin({}), "");
  EXPECT_FALSE(find<PauseWrites>());
  EXPECT_TRUE(find<RequestAcks>());
  replicas[0].acked = 50'000'000;
  after(AcksMoved{});
  EXPECT_FALSE(find<PauseWrites>());
  EXPECT_TRUE(find<RequestAcks>()) << "one follows the other";
  replicas[0].acked = 99'900'000;
  after(AcksMoved{});
  EXPECT_TRUE(find<PauseWrites>());
  after(Abort{});

  node.log_end = 200'000'000;
  EXPECT_EQ(begin({}), "");
  after(Failover::kApproachMax);
  EXPECT_TRUE(find<PauseWrites>()) << "they come no nearer";
  after(Abort{});

  EXPECT_EQ(begin({.timeout = 4s}), "");
  after(2s);
  EXPECT_TRUE(find<PauseWrites>()) << "half of the time is left for them to catch up";
}

TEST_F(FailoverTest, keeps_replicas_alive_while_it_waits) {
  EXPECT_EQ(begin({}), "");
  after(WritesPaused{});
  after(500ms);
  EXPECT_FALSE(find<RequestAcks>());
  after(500ms);
  EXPECT_TRUE(find<RequestAcks>());
}

TEST_F(FailoverTest, gives_up_when_its_time_is_over_unless_it_is_forced) {
  EXPECT_EQ(begin({.target = kFirst, .timeout = 100ms}), "");
  after(WritesPaused{});
  after(100ms);
  EXPECT_TRUE(
      said("The handover to 10.0.0.1:6379 is cancelled: no suitable replica caught up within the "
           "timeout"));
  EXPECT_TRUE(find<ResumeWrites>());
  EXPECT_FALSE(find<TakeBack>()) << "we never gave the role away";

  EXPECT_EQ(begin({.target = kFirst, .is_forced = true, .timeout = 100ms}), "");
  after(WritesPaused{});
  after(100ms);
  EXPECT_TRUE(
      said("Replica 10.0.0.1:6379 has not caught up within the timeout. Handing over anyway"));
  EXPECT_TRUE(find<Follow>());
}

TEST_F(FailoverTest, takes_the_role_back_if_the_target_refuses_it) {
  until_in_progress();
  after(HandOverMoved{HandOver::asked});
  after(HandOverMoved{HandOver::refused});
  EXPECT_TRUE(said("is cancelled: the replica refused to take over"));
  ASSERT_EQ(actions.size(), 4u);
  EXPECT_TRUE(std::holds_alternative<TakeBack>(actions[1])) << "before writers go on";
  EXPECT_TRUE(std::holds_alternative<ResumeWrites>(actions[3]));
}

TEST_F(FailoverTest, takes_the_role_back_from_an_unreachable_target_unless_it_was_asked) {
  until_in_progress();
  after(Failover::kReachMax);
  EXPECT_TRUE(find<TakeBack>());

  until_in_progress();
  after(HandOverMoved{HandOver::asked});
  after(3600s);
  EXPECT_TRUE(actions.empty()) << "it may lead: a second primary would lose writes";
  after(Abort{});
  EXPECT_TRUE(find<TakeBack>()) << "a person knows better";
}

TEST_F(FailoverTest, refuses_what_makes_no_sense) {
  Actions none;
  EXPECT_EQ(failover.begin({}, false, node, now, none).error().text(),
            "FAILOVER is not valid when server is a replica.");
  EXPECT_EQ(begin({.is_forced = true}),
            "FAILOVER with force option requires both a timeout and target HOST and IP.");
  EXPECT_EQ(begin({.target = Address{"10.0.0.3", 6379}}),
            "FAILOVER target HOST and PORT is not a replica.");
  replicas[0].is_online = false;
  EXPECT_EQ(begin({.target = kFirst}), "FAILOVER target replica is not online.");
  EXPECT_EQ(begin({}), "");
  EXPECT_EQ(begin({}), "FAILOVER already in progress.");
  replicas.clear();
  after(Abort{});
  EXPECT_EQ(begin({}), "FAILOVER requires connected replicas.");
  after(AcksMoved{});
  EXPECT_TRUE(actions.empty()) << "nothing is under way";
}

}  // namespace
}  // namespace banyan::replication
