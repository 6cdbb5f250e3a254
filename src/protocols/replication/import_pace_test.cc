#include "protocols/replication/import_pace.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "protocols/quorum/lag_floor.h"

namespace banyan::replication {
namespace {

struct ImportPaceTest : testing::Test {
  ImportPaceTest() { window = core.look(view, now).window.value(); }

  // Runs rounds over a link, and returns the longest wait.
  Duration move(int rounds, std::int64_t bytes_per_s, Duration round_trip) {
    Duration longest{};
    for (int round = 0; round < rounds; ++round) {
      view.is_spent = true;
      view.log_end += window;
      EXPECT_TRUE(core.look(view, now).wants_ack);
      const Duration wait = round_trip + Duration(1s) * window / bytes_per_s;
      EXPECT_FALSE(core.look(view, now += wait).window) << "nothing is confirmed yet";
      view.confirmed = view.log_end;
      window = core.look(view, now).window.value();
      view.is_spent = false;
      longest = std::max(longest, wait);
    }
    return longest;
  }

  ImportPace core;
  ImportPace::View view{.bound = 1s};
  Instant now{1000s};
  std::int64_t window = 0;
};

TEST_F(ImportPaceTest, a_fast_link_gets_the_largest_window) {
  move(10, 1L << 30, 200us);
  EXPECT_EQ(window, ImportPace::kWindowMax);
}

TEST_F(ImportPaceTest, a_slow_link_is_used_well_within_the_tolerated_lag) {
  EXPECT_LT(move(50, 1'000'000, 1ms), quorum::tolerated_lag(view.bound) / 3);
  EXPECT_GT(window, 30'000);
}

TEST_F(ImportPaceTest, distance_alone_does_not_keep_the_window_small) {
  EXPECT_LT(move(50, 10'000'000, 250ms), quorum::tolerated_lag(view.bound));
  EXPECT_GT(window, 300'000);
}

TEST_F(ImportPaceTest, the_window_shrinks_with_the_link_and_after_a_pause) {
  move(10, 1L << 30, 200us);
  move(10, 1'000'000, 200us);
  EXPECT_LT(window, 100'000);
  EXPECT_EQ(core.look(view, now + ImportPace::kPause).window, ImportPace::kWindowMin);
}

}  // namespace
}  // namespace banyan::replication
