#include "protocols/replication/freshness.h"

#include <gtest/gtest.h>

namespace banyan::replication {
namespace {

struct FreshnessTest : testing::Test {
  using Link = Freshness::Link;
  static constexpr UnixMs kWall = 1'700'000'000'000;

  bool lacks_data(bool has_keys) const {
    return freshness.lacks_data([&] { return has_keys; });
  }

  Freshness freshness;
  const Instant now{1000s};
  const Address primary{"a", 1}, other{"b", 1};
};

TEST_F(FreshnessTest, data_of_unknown_age_are_too_old_whatever_is_applied) {
  freshness.on_link(primary, Link::streams);
  freshness.on_applied(now);
  EXPECT_LE(freshness.fresh_until(1h, now, kWall), now);
}

TEST_F(FreshnessTest, a_mark_counts_from_when_it_was_sent_also_on_the_next_link) {
  freshness.on_sign(kWall - 700, now);
  EXPECT_EQ(freshness.fresh_until(1s, now, kWall), now + 300ms);
  freshness.on_link(other, Link::streams);
  freshness.on_applied(now + 5s);
  EXPECT_EQ(freshness.age(now + 5s, kWall + 5000), 5700ms);
}

TEST_F(FreshnessTest, without_marks_the_age_is_the_silence_of_the_stream) {
  freshness.on_sign(kWall, now);
  freshness.on_sign(std::nullopt, now + 1s);
  freshness.on_applied(now + 2s);
  EXPECT_EQ(freshness.age(now + 5s, kWall + 5000), 3s);
}

TEST_F(FreshnessTest, takes_any_number_for_a_mark) {
  freshness.on_sign(INT64_MAX, now);
  EXPECT_EQ(freshness.age(now, kWall), 0s);
  freshness.on_sign(INT64_MIN, now);
  EXPECT_EQ(freshness.age(now, kWall), std::nullopt);
}

TEST_F(FreshnessTest, keys_count_as_data_until_the_primary_replaces_them) {
  EXPECT_FALSE(lacks_data(false)) << "a primary";
  freshness.on_link(primary, Link::other);
  EXPECT_TRUE(lacks_data(false));
  EXPECT_FALSE(lacks_data(true));
  freshness.on_link(primary, Link::copies);
  freshness.on_link(primary, Link::other);
  EXPECT_TRUE(lacks_data(true)) << "the copy broke off";
}

TEST_F(FreshnessTest, a_replica_that_was_in_step_has_data_until_it_gets_another_primary) {
  freshness.on_link(primary, Link::streams);
  freshness.on_link(primary, Link::copies);
  EXPECT_FALSE(lacks_data(false));
  freshness.on_link(other, Link::copies);
  EXPECT_TRUE(lacks_data(true));
}

}  // namespace
}  // namespace banyan::replication
