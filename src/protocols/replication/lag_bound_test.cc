#include "protocols/replication/lag_bound.h"

#include <gtest/gtest.h>

namespace banyan::replication {
namespace {

struct LagBoundTest : testing::Test {
  LagBound bound;
  Instant now{1h};
  LagBound::View view{.log_end = 1000, .confirmed = 1000};
  std::vector<LogLine> lines;

  void SetUp() override {
    bound.reset(4s, view.log_end, now);
    bound.look(view, now, lines);
  }
  bool takes_writes() const { return now < bound.writes_until(); }
  // A client writes 100 bytes at each tick, if it may.
  void run(Duration length, bool replica_keeps_up) {
    for (const Instant end = now + length; now < end;) {
      if (replica_keeps_up) view.confirmed = view.log_end;
      if (takes_writes()) view.log_end += 100;
      now += 100ms;
      bound.look(view, now, lines);
    }
  }
};

TEST_F(LagBoundTest, costs_nothing_while_a_replica_keeps_up) {
  run(10s, true);
  EXPECT_EQ(view.log_end, 11'000);
  EXPECT_EQ(bound.time_delayed(), 0s);
  EXPECT_FALSE(bound.wants_ack());
  EXPECT_TRUE(lines.empty());
  EXPECT_EQ(bound.floor(), 9100) << "the writes that may be two seconds old";
}

TEST_F(LagBoundTest, delays_at_half_of_the_bound_and_refuses_at_the_bound) {
  run(1900ms, false);
  EXPECT_TRUE(takes_writes());
  run(100ms, false);
  EXPECT_EQ(bound.state(), LagBound::State::delaying);
  run(1900ms, false);
  EXPECT_EQ(bound.state(), LagBound::State::delaying);
  run(1100ms, false);
  EXPECT_EQ(bound.state(), LagBound::State::refusing);
  EXPECT_EQ(view.log_end, 3000);
  EXPECT_EQ(bound.floor(), 1000) << "it does not pass the best replica";
  EXPECT_EQ(bound.time_delayed(), 2s);
  EXPECT_EQ(bound.time_refused(), 1s);
  ASSERT_EQ(lines.size(), 1U);
  EXPECT_TRUE(lines[0].text.contains("2000 bytes")) << lines[0].text;
  run(100ms, true);
  EXPECT_TRUE(takes_writes());
  EXPECT_EQ(bound.floor(), 3000);
}

TEST_F(LagBoundTest, a_replica_that_advances_but_stays_behind_does_not_count) {
  run(5s, false);
  view.confirmed = 2900;
  run(100ms, false);
  EXPECT_FALSE(takes_writes());
}

TEST_F(LagBoundTest, writes_stop_even_if_nobody_looks) {
  now += 2s;
  EXPECT_FALSE(takes_writes());
  view.log_end += 100;
  now += 1min;
  bound.look(view, now, lines);
  EXPECT_EQ(bound.state(), LagBound::State::delaying) << "the replica has not been asked yet";
  EXPECT_TRUE(bound.wants_ack());
}

TEST_F(LagBoundTest, a_new_primary_has_no_floor_until_a_replica_has_all_its_data) {
  bound.reset(4s, 5000, now);
  EXPECT_FALSE(takes_writes());
  bound.look({.log_end = 5000}, now, lines);
  bound.look({.log_end = 5000, .confirmed = 4999}, now, lines);
  EXPECT_FALSE(takes_writes());
  EXPECT_FALSE(bound.floor().has_value());
  bound.look({.log_end = 5000, .confirmed = 5000}, now, lines);
  EXPECT_TRUE(takes_writes());
  EXPECT_EQ(bound.floor(), 5000);
}

TEST_F(LagBoundTest, a_request_for_an_acknowledgement_does_not_cause_the_next) {
  run(500ms, false);
  ASSERT_TRUE(bound.wants_ack());
  bound.on_ack_requested(37);
  view.confirmed = view.log_end;  // Redis does not count the request itself
  view.log_end += 37;
  for (int tick = 0; tick < 100; ++tick) {
    bound.look(view, now += 100ms, lines);
    ASSERT_TRUE(takes_writes() && !bound.wants_ack());
  }
}

TEST_F(LagBoundTest, without_a_bound_nothing_is_held) {
  run(5s, false);
  bound.reset(0s, view.log_end, now);
  run(1min, false);
  EXPECT_EQ(bound.writes_until(), Instant::max());
  EXPECT_FALSE(bound.floor().has_value());
}

}  // namespace
}  // namespace banyan::replication
