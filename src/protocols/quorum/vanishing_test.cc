#include "protocols/quorum/vanishing.h"

#include <gtest/gtest.h>

#include <vector>

namespace banyan::quorum {
namespace {

struct VanishingTest : testing::Test {
  // Nothing is acknowledged, and links are replaced as the detector asks.
  void pass(Duration length) {
    for (const AwakeInstant end = now + length; now < end; now += 100ms) {
      attempts.empty() ? peer.report(1h, now) : peer.report_attempt(1h);
      peer.advance(now);
      if (is_cut_off) peer.excuse();
      if (peer.needs_new_link(attempts.empty() ? AwakeInstant{} : start + attempts.back()))
        attempts.push_back(now - start);
    }
  }

  const AwakeInstant start{1000s};
  AwakeInstant now = start;
  Vanishing peer;
  std::vector<Duration> attempts;
  bool is_cut_off = false;
};

TEST_F(VanishingTest,
       two_new_connections_are_tried_before_the_verdict_and_one_each_second_after_it) {
  pass(kVanishedAfter);
  EXPECT_FALSE(peer.has_vanished());
  pass(2s);
  EXPECT_TRUE(peer.has_vanished());
  EXPECT_EQ(attempts, (std::vector<Duration>{1200ms, 1400ms, 2400ms, 3400ms}));
}

TEST_F(VanishingTest, counts_from_the_first_report_or_the_last_acknowledgement) {
  const auto has_vanished = [&](Duration unacknowledged, Duration at) {
    peer.report(unacknowledged, start + at);
    peer.advance(start + at);
    return peer.has_vanished();
  };
  EXPECT_FALSE(has_vanished(1h, 0s)) << "the connection was idle";
  EXPECT_FALSE(has_vanished(1h, kVanishedAfter - 1ms));
  EXPECT_FALSE(has_vanished(200ms, kVanishedAfter)) << "a part has got through";
  EXPECT_TRUE(has_vanished(kVanishedAfter + 200ms, 2 * kVanishedAfter));
  EXPECT_FALSE(has_vanished(0s, 1min));
}

TEST_F(VanishingTest, a_connection_that_is_accepted_proves_life) {
  pass(1300ms);
  peer.report_attempt(0s);
  pass(1s);
  EXPECT_FALSE(peer.has_vanished());
  peer.end();
  pass(10s);
  EXPECT_EQ(peer.out_of_reach_for(), 0s);
}

TEST_F(VanishingTest, unanswered_attempts_count_only_after_a_link_has_broken) {
  attempts.emplace_back();
  pass(10s);
  EXPECT_FALSE(peer.is_missed());
  peer.lose_link(now);
  pass(kVanishedAfter + 100ms);
  EXPECT_TRUE(peer.has_vanished());
}

TEST_F(VanishingTest, the_time_without_a_majority_does_not_count) {
  is_cut_off = true;
  pass(5s);
  is_cut_off = false;
  pass(kVanishedAfter - 100ms);
  EXPECT_FALSE(peer.has_vanished());
  EXPECT_GT(peer.out_of_reach_for(), 5s);
  pass(100ms);
  EXPECT_TRUE(peer.has_vanished());
}

}  // namespace
}  // namespace banyan::quorum
