#include "programs/proxy/core/meters.h"

#include <gtest/gtest.h>

namespace banyan::proxy {
namespace {

using Subject = Limit::Subject;

Limit limit(const std::string& text) {
  auto parsed = parse_limit(text);
  if (parsed) return *std::move(parsed);
  ADD_FAILURE() << parsed.error().describe();
  return {};
}

TEST(Limits, are_read_in_one_notation) {
  const Limit user = limit("user:a=b=1000/s");
  EXPECT_EQ(user.subject, Subject::user);
  EXPECT_EQ(user.name, "a=b");
  EXPECT_EQ(user.amount, 1000);
  EXPECT_FALSE(user.is_in_bytes);
  const Limit address = limit("address:::1=5mb/s");
  EXPECT_EQ(address.name, "::1");
  EXPECT_EQ(address.amount, 5 * 1024 * 1024);
  EXPECT_TRUE(address.is_in_bytes);
  EXPECT_EQ(limit("key:session:=1/s").name, "session:");
  EXPECT_EQ(limit("address=1/s").name, "");
  for (const char* const wrong : {"", "user", "user=10", "user=/s", "user=0/s", "user=-1/s",
                                  "user:=1/s", "key=5/s", "host=1/s", "user=1x/s", "user=1/m"})
    EXPECT_FALSE(parse_limit(wrong)) << wrong;
}

struct MetersTest : testing::Test {
  // How many requests go through at once.
  int take_all(Meter& meter) {
    int taken = 0;
    for (; taken < 10'000 && meter.wait(now) == 0us; ++taken) meter.add(now, 1);
    return taken;
  }
  Instant now{1h};
};

TEST_F(MetersTest, allow_a_second_at_once_and_then_the_rate) {
  Meters meters({limit("user=100/s")}, 0);
  Meter& meter = *meters.find(Subject::user, "app", now).at(0);
  EXPECT_EQ(take_all(meter), 100);
  const Duration wait = meter.wait(now);
  EXPECT_GT(wait, 0us);
  EXPECT_LE(wait, 10ms);
  now += wait;
  EXPECT_EQ(take_all(meter), 1);
  now += 500ms;
  EXPECT_EQ(take_all(meter), 50);
  now += 1h;
  EXPECT_EQ(take_all(meter), 100);
}

TEST_F(MetersTest, stay_when_their_client_connects_again) {
  Meters meters({limit("address=10/s")}, 0);
  take_all(*meters.find(Subject::address, "10.0.0.7", now).at(0));
  for (int i = 0; i < 5000; ++i) (void)meters.find(Subject::address, std::to_string(i), now);
  EXPECT_GT(meters.find(Subject::address, "10.0.0.7", now).at(0)->wait(now), 0us);
  EXPECT_EQ(meters.find(Subject::address, "10.0.0.8", now).at(0)->wait(now), 0us);
}

TEST_F(MetersTest, prefer_the_limit_that_names_a_subject) {
  Meters meters({limit("user=1/s"), limit("user:app=20/s"), limit("user=1kb/s")}, 0);
  const Meters::Found app = meters.find(Subject::user, "app", now);
  ASSERT_EQ(app.size(), 2U);
  EXPECT_EQ(take_all(*app[0]), 20);
  EXPECT_EQ(app[0]->describe(), "user:app=20/s is reached");
  EXPECT_TRUE(app[1]->is_in_bytes());
  const Meters::Found other = meters.find(Subject::user, "web", now);
  EXPECT_EQ(take_all(*other.at(0)), 1);
  EXPECT_EQ(other[0]->describe(), "user=1/s is reached by web");
}

TEST_F(MetersTest, take_the_longest_beginning_of_a_key) {
  const Meters meters({limit("key:a:=5/s"), limit("key:a:b:=7/s")}, 0);
  EXPECT_EQ(take_all(*meters.find_for_key("a:b:c")[0]), 7);
  EXPECT_EQ(take_all(*meters.find_for_key("a:c")[0]), 5);
  EXPECT_TRUE(meters.find_for_key("b").empty());
}

TEST_F(MetersTest, count_clients) {
  Meters meters({}, 2);
  EXPECT_TRUE(meters.admit_client());
  EXPECT_TRUE(meters.admit_client());
  EXPECT_FALSE(meters.admit_client());
  meters.on_client_gone();
  EXPECT_TRUE(meters.admit_client());
}

}  // namespace
}  // namespace banyan::proxy
