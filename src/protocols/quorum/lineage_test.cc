#include "protocols/quorum/lineage.h"

#include <gtest/gtest.h>

#include "protocols/quorum/vanishing.h"

namespace banyan::quorum {
namespace {

std::string history_id(char random, char group, std::uint32_t term) {
  return Lineage{std::string(12, group), term}.mark(std::string(40, random));
}

TEST(Lineage, is_read_back_from_an_id_that_is_still_forty_hexadecimal_digits) {
  const std::string id = history_id('1', 'a', 0x2b);
  EXPECT_EQ(id, "11111111111111e90c0002aaaaaaaaaaaa00002b");
  const Lineage lineage = Lineage::of(id);
  EXPECT_TRUE(lineage.is_marked);
  EXPECT_EQ(lineage.group, "aaaaaaaaaaaa");
  EXPECT_EQ(lineage.promoted().term, 0x2cU);
  EXPECT_EQ(Lineage::of(history_id('1', 'a', 0xffffff)).promoted().term, 0xffffffU);
}

TEST(Lineage, all_successors_of_a_redis_agree_on_its_group) {
  const std::string redis = std::string(28, '7') + "0123456789ab";
  EXPECT_FALSE(Lineage::of(redis).is_marked);
  EXPECT_EQ(Lineage::of(Lineage::of(redis).promoted().mark(std::string(40, '3'))).group,
            "0123456789ab");
  EXPECT_FALSE(Lineage::of("?").is_marked);
  EXPECT_FALSE(Lineage::of("11111111111111e90c0002aaaaaaaaaaaa-0002b").is_marked);
}

TEST(Lineage, tells_what_an_offer_lacks) {
  const std::string ours = history_id('1', 'a', 3), next = history_id('2', 'a', 3);
  const std::string older = history_id('0', 'a', 3), redis(40, 'f');
  const auto lacks = [&](const Offer& offer) { return shortfall(offer, ours, 500); };
  EXPECT_EQ(lacks({ours, 9000}), Shortfall::none) << "we lag beyond its backlog";
  EXPECT_EQ(lacks({next, 9000, ours, 500}), Shortfall::none) << "it restarted with everything";
  EXPECT_EQ(lacks({next, 9000}), Shortfall::none) << "it dropped its backlog";
  EXPECT_EQ(lacks({history_id('2', 'a', 4), 450, ours, 400}), Shortfall::none) << "a failover";
  EXPECT_EQ(lacks({redis, 600, ours, 600}), Shortfall::none) << "an older version restarted";

  EXPECT_EQ(lacks({next, 9000, ours, 499}), Shortfall::writes) << "however much it wrote since";
  EXPECT_EQ(lacks({next, 9000, older, 100}), Shortfall::writes);
  EXPECT_EQ(lacks({history_id('2', 'a', 2), 9000}), Shortfall::writes);
  EXPECT_EQ(lacks({history_id('2', 'b', 7), 9000}), Shortfall::other_group);
  EXPECT_EQ(lacks({redis, 9000}), Shortfall::other_group);
  EXPECT_EQ(shortfall({std::string(40, 'e'), 0}, redis, 500), Shortfall::none) << "as in Redis";
}

TEST(Vanishing, counts_from_the_first_report_or_the_last_acknowledgement) {
  Vanishing vanishing;
  const AwakeInstant start{1000s};
  vanishing.report(1h, start);  // the connection was idle
  vanishing.report(1h, start + kVanishedAfter - 1ms);
  EXPECT_FALSE(vanishing.has_vanished());
  vanishing.report(200ms, start + kVanishedAfter);  // a part has got through
  EXPECT_FALSE(vanishing.has_vanished());
  vanishing.report(kVanishedAfter + 200ms, start + 2 * kVanishedAfter);
  EXPECT_TRUE(vanishing.has_vanished());
  vanishing.report({}, start + 1min);
  EXPECT_FALSE(vanishing.has_vanished());
}

}  // namespace
}  // namespace banyan::quorum
