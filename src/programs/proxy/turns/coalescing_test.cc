#include "programs/proxy/turns/coalescing.h"

#include <gtest/gtest.h>

namespace banyan::proxy {
namespace {

struct CoalescingTest : testing::Test {
  // Clients take turns for 30 ms, with one request in each `spacing`.
  bool sleeps_with(int clients, Duration spacing) {
    bool sleeps = false;
    for (const Instant end = now + 30ms; now < end; now += spacing) {
      coalescing.on_read(clients * spacing);
      sleeps = coalescing.is_worthwhile(now);
    }
    return sleeps;
  }

  Coalescing coalescing;
  Instant now{1s};
};

TEST_F(CoalescingTest, needs_many_requests_from_many_clients) {
  EXPECT_TRUE(sleeps_with(50, 25us));
  EXPECT_FALSE(sleeps_with(4, 25us));
  EXPECT_TRUE(sleeps_with(1000, 100us));
  EXPECT_FALSE(sleeps_with(1000, 1ms));
}

TEST_F(CoalescingTest, does_not_delay_the_first_request_after_a_quiet_time) {
  ASSERT_TRUE(sleeps_with(50, 25us));
  EXPECT_FALSE(coalescing.is_worthwhile(now + 1s));
}

TEST_F(CoalescingTest, holds_a_few_replies_of_a_pipeline_for_a_short_time_while_it_is_busy) {
  Instant since{};
  EXPECT_FALSE(coalescing.holds(true, 100, now, since));
  ASSERT_TRUE(sleeps_with(50, 25us));
  EXPECT_FALSE(coalescing.holds(false, 100, now, since)) << "nothing more is owed";
  EXPECT_FALSE(coalescing.holds(true, 100'000, now, since));
  EXPECT_TRUE(coalescing.holds(true, 100, now, since));
  EXPECT_TRUE(coalescing.needs_alarm(now));
  EXPECT_FALSE(coalescing.needs_alarm(now + Coalescing::kHoldMax / 2));
  EXPECT_TRUE(coalescing.holds(true, 100, now + Coalescing::kHoldMax / 2, since));
  EXPECT_FALSE(coalescing.holds(true, 100, now + Coalescing::kHoldMax, since));
}

}  // namespace
}  // namespace banyan::proxy
