#include "protocols/replication/leadership.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/rng.h"
#include "base/seeds_for_test.h"

namespace banyan::replication {
namespace {

using State = Leadership::State;
using Cause = Leadership::Cause;

struct LeadershipTest : testing::Test {  // three Sentinels that answer as told
  Leadership leadership;
  std::vector<LogLine> logs;
  Instant now{1000s};

  void start(Cause cause) {
    leadership.set_length(500ms, now);
    leadership.lead(cause, now);
  }
  // Each Sentinel returns the stamp of 100 ms ago.
  void heard_by(int sentinels, Duration length) {
    for (const Instant end = now + length; now < end;) {
      now += 100ms;
      for (int i = 0; i < sentinels; ++i)
        leadership.hear("sentinel" + std::to_string(i), 3, now - 100ms, now);
      leadership.tick(now, logs);
    }
  }
  bool may_write() const { return now < leadership.until(); }
};

TEST_F(LeadershipTest, a_lease_lasts_as_long_as_a_majority_answers) {
  start(Cause::handover);
  heard_by(2, 10s);
  EXPECT_TRUE(may_write());
  heard_by(1, 400ms);
  EXPECT_FALSE(may_write()) << "one of three is no majority";
  heard_by(2, 200ms);
  EXPECT_TRUE(may_write());
}

TEST_F(LeadershipTest, the_count_of_a_sentinel_that_is_gone_holds_until_its_majority_differs) {
  start(Cause::order);
  leadership.hear("gone", 4, now, now);
  heard_by(2, 2s);
  EXPECT_FALSE(may_write());
  heard_by(3, 1s);
  heard_by(2, 2s);
  EXPECT_TRUE(may_write());
}

TEST_F(LeadershipTest, a_restarted_primary_without_leases_logs_the_end_of_its_wait) {
  leadership.lead(Cause::rejoin, now);
  heard_by(0, 1s);
  ASSERT_EQ(logs.size(), 1U);
  heard_by(0, 5s);
  ASSERT_EQ(logs.size(), 2U);
  EXPECT_TRUE(logs.back().text.contains("remains the primary and serves clients"));
}

TEST_F(LeadershipTest, a_restarted_primary_serves_no_clients_before_it_has_asked) {
  start(Cause::restart);
  heard_by(1, 5s);
  EXPECT_EQ(leadership.state(), State::asking);
  heard_by(2, 200ms);
  EXPECT_EQ(leadership.state(), State::leading);
}

TEST_F(LeadershipTest, a_restarted_primary_leaves_replicas_alone_that_hold_newer_data) {
  start(Cause::restart);
  heard_by(3, 1s);
  leadership.step_down(now);
  heard_by(3, Leadership::kClaimLasts - 1s);
  EXPECT_EQ(leadership.state(), State::behind);
  EXPECT_EQ(leadership.binds(), Duration{}) << "they may elect another";
  leadership.lead(Cause::order, now);
  EXPECT_EQ(leadership.state(), State::leading) << "an administrator wants it all the same";
}

TEST_F(LeadershipTest, stamps_of_another_life_or_of_the_future_count_for_nothing) {
  start(Cause::restart);
  for (const Instant stamp : {now - 1ms, now + 1h}) {
    leadership.hear("a", 3, stamp, now);
    leadership.hear("b", 3, stamp, now);
    EXPECT_FALSE(may_write());
  }
}

TEST_F(LeadershipTest,
       a_promoted_replica_accepts_writes_when_a_majority_regards_it_as_the_primary) {
  start(Cause::order);
  EXPECT_EQ(leadership.state(), State::leading);
  heard_by(1, 1s);
  EXPECT_FALSE(may_write());
  heard_by(2, 200ms);
  EXPECT_TRUE(may_write());
  start(Cause::handover);
  EXPECT_TRUE(may_write()) << "the last primary made sure";
}

TEST_F(LeadershipTest, a_new_length_counts_for_sentinels_that_know_it) {
  start(Cause::order);
  heard_by(3, 1s);
  leadership.set_length(5s, now);
  leadership.hear("sentinel0", 3, now - 100ms, now);
  leadership.hear("sentinel1", 3, now - 100ms, now);
  now += 500ms;
  EXPECT_FALSE(may_write()) << "they were bound for half a second";
}

TEST_F(LeadershipTest, without_leases_nothing_is_asked) {
  leadership.lead(Cause::restart, now);
  EXPECT_EQ(leadership.state(), State::off);
  leadership.set_length(500ms, now);
  EXPECT_EQ(leadership.state(), State::leading) << "it serves already";
  leadership.follow();
  EXPECT_EQ(leadership.state(), State::off);
}

// The network delays messages for any time, and the primary may freeze.
struct LeaseWorld {
  static constexpr Duration kLength = 500ms;
  struct Sentinel {
    Instant stamp{};
    Instant free_at{};  // to vote for another: a lease after it last heard the primary
  };
  struct Message {
    Instant arrives;
    std::size_t sentinel = 0;
    Instant stamp;
    bool is_answer = false;
  };

  explicit LeaseWorld(std::uint64_t seed)
      : rng(seed), sentinels(3 + 2 * rng.below(2)), slowest(rng.between(1'000, 1'000'000)) {
    primary.set_length(kLength, now);
    primary.lead(Cause::restart, now);
  }

  Instant arrival() { return now + Duration(rng.between(100, rng.chance(0.9) ? 5'000 : slowest)); }

  bool is_due(const Message& message) const {
    return message.arrives <= now && (message.is_answer || now >= frozen_until);
  }
  void deliver(const Message& message) {
    Sentinel& sentinel = sentinels[message.sentinel];
    if (message.is_answer) {
      sentinel.stamp = std::max(sentinel.stamp, message.stamp);
      sentinel.free_at = now + kLength;
    } else {
      primary.hear(std::to_string(message.sentinel), sentinels.size(), message.stamp, now);
      messages.push_back({arrival(), message.sentinel, now, true});
    }
  }
  void step() {
    now += 1ms;
    if (rng.chance(0.0005)) frozen_until = now + Duration(rng.between(1'000, 2'000'000));
    for (std::size_t i = 0; i < sentinels.size(); ++i)
      if (rng.chance(0.01)) messages.push_back({arrival(), i, sentinels[i].stamp});
    const auto later = std::ranges::stable_partition(
        messages, [&](const Message& message) { return !is_due(message); });
    const std::vector<Message> due(later.begin(), later.end());
    messages.erase(later.begin(), later.end());
    for (const Message& message : due) deliver(message);
    if (now >= frozen_until) primary.tick(now, logs);
  }
  bool leads() const { return primary.state() == State::leading && now < primary.until(); }
  bool may_another_be_elected() const {
    const auto is_free = [&](const Sentinel& sentinel) { return sentinel.free_at <= now; };
    return 2 * static_cast<std::size_t>(std::ranges::count_if(sentinels, is_free)) >
           sentinels.size();
  }

  Rng rng;
  Leadership primary;
  std::vector<LogLine> logs;
  Instant now{1000s};
  std::vector<Sentinel> sentinels;
  std::vector<Message> messages;
  std::int64_t slowest;
  Instant frozen_until{};
};

TEST_F(LeadershipTest, without_leases_a_restarted_primary_steps_down_while_a_replica_claims) {
  leadership.lead(Cause::restart, now);
  leadership.step_down(now += 1s);
  EXPECT_EQ(leadership.state(), State::behind);
  EXPECT_FALSE(leadership.is_on());
  for (int i = 0; i < 10; ++i) {
    leadership.step_down(now += 10s);
    leadership.tick(now, logs);
  }
  EXPECT_EQ(leadership.state(), State::behind);
  heard_by(0, Leadership::kClaimLasts + Leadership::kAskMin);
  EXPECT_EQ(leadership.state(), State::off);
}

TEST_F(LeadershipTest, with_leases_it_serves_again_when_the_claims_have_ended) {
  start(Cause::restart);
  leadership.step_down(now);
  heard_by(3, Leadership::kClaimLasts + 2s);
  EXPECT_EQ(leadership.state(), State::leading);
}

TEST_F(LeadershipTest, a_primary_that_was_watched_waits_for_its_replicas_without_leases_too) {
  leadership.lead(Cause::rejoin, now);
  heard_by(0, Leadership::kAskMin - 100ms);
  EXPECT_EQ(leadership.state(), State::asking);
  heard_by(0, 100ms);
  EXPECT_EQ(leadership.state(), State::off);
  leadership.lead(Cause::rejoin, now);
  heard_by(1, 300ms);
  EXPECT_EQ(leadership.state(), State::asking);
  heard_by(2, 100ms);
  EXPECT_EQ(leadership.state(), State::off) << "the Sentinels have compared it with all members";
}

TEST_F(LeadershipTest, a_restarted_primary_waits_until_a_loading_member_could_connect) {
  for (const Duration lease : {0ms, 500ms}) {
    leadership.set_length(lease, now);
    leadership.lead(Cause::rejoin, now);
    for (int second = 0; second < 600; ++second) {
      leadership.await_member(now);
      heard_by(3, 1s);
      ASSERT_EQ(leadership.state(), State::asking);
    }
    heard_by(3, Leadership::kAskMin - 1s);
    EXPECT_NE(leadership.state(), State::asking);
  }
}

TEST(LeadershipModel, no_primary_acknowledges_writes_while_another_may_be_elected) {
  std::uint64_t led = 0;
  const Seeds seeds = seeds_for_test(300);
  for (const std::uint64_t seed : seeds) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    LeaseWorld world(seed);
    for (int i = 0; i < 20'000; ++i) {
      world.step();
      led += world.leads();
      ASSERT_FALSE(world.leads() && world.may_another_be_elected());
    }
  }
  if (!seeds.is_whole) return;
  EXPECT_GT(led, 3000 * seeds.count) << "they hardly ever had a primary";
}

}  // namespace
}  // namespace banyan::replication
