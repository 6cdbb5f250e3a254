#include "programs/proxy/hot/hot_keys.h"

#include <gtest/gtest.h>

namespace banyan::proxy {
namespace {

struct HotKeysTest : testing::Test {
  void run(std::vector<Bytes> words) {
    if (keys.is_due()) keys.sample(words, now);
  }
  HotKeys keys{1};
  Instant now{1h};
};

TEST_F(HotKeysTest, are_told_with_their_rates_whatever_the_order) {
  // In ten seconds: 128,000 requests, of which each 64th is for `hot`, as many as one key of 64.
  for (int i = 0; i < 128'000; ++i) {
    const std::string cold = "cold:" + std::to_string(i);
    run({"GET", i % 64 == 0 ? Bytes("hot") : Bytes(cold)});
    if (i % 128 == 0) now += 10ms;
  }
  const HotKeys::Rates rates = keys.rates(now);
  ASSERT_TRUE(rates.contains("hot"));
  EXPECT_NEAR(rates.at("hot"), 200, 100);
  now += HotKeys::kWindow + 1ms;
  EXPECT_TRUE(keys.rates(now).empty());
}

TEST_F(HotKeysTest, count_each_key_of_a_request) {
  for (int i = 0; i < 100'000; ++i) run({"MSET", "a", "value", "b", "value"});
  const HotKeys::Rates rates = keys.rates(now + 1s);
  EXPECT_EQ(rates.size(), 2U);
  EXPECT_DOUBLE_EQ(rates.at("a"), rates.at("b"));
}

TEST_F(HotKeysTest, keep_the_latest_when_there_are_many) {
  for (int i = 0; i < 1'000'000; ++i) run({"GET", "old"});
  now += 1s;
  for (int i = 0; i < 1'000'000; ++i) run({"GET", "new"});
  const HotKeys::Rates rates = keys.rates(now + 1s);
  EXPECT_EQ(rates.size(), 1U);
  EXPECT_TRUE(rates.contains("new"));
}

}  // namespace
}  // namespace banyan::proxy
