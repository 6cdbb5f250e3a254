#include "programs/dashboard/core/read_limits.h"

#include <gtest/gtest.h>

namespace banyan::dashboard {
namespace {

constexpr std::int64_t kMegabyte = 1 << 20;

MemoryEstimates evenly(std::int64_t bytes) { return {bytes, bytes, bytes}; }

TEST(DashboardReadLimits, even_elements_are_read_unless_each_is_huge) {
  EXPECT_FALSE(may_have_huge_element("list", 100, evenly(100 * kMegabyte)));
  EXPECT_FALSE(may_have_huge_element("set", 2'000'000, evenly(100 * kMegabyte)));
  EXPECT_TRUE(may_have_huge_element("list", 10, evenly(100 * kMegabyte)));
  EXPECT_FALSE(may_have_huge_element("list", 1, evenly(0))) << "the memory is unknown";
}

TEST(DashboardReadLimits, one_huge_element_among_small_ones_is_noticed) {
  const std::int64_t all = 100 * kMegabyte;
  EXPECT_TRUE(may_have_huge_element("list", 1000, {2 * all, all, all})) << "it is the first";
  EXPECT_TRUE(may_have_huge_element("stream", 1000, {40'000, all, all}));
  EXPECT_TRUE(may_have_huge_element("list", 1'000'000, {all / 9, all / 9, all}));
  EXPECT_TRUE(may_have_huge_element("stream", 1000, {all, all, all, false})) << "it is the newest";
  EXPECT_FALSE(may_have_huge_element("stream", 1000, evenly(all)));
  EXPECT_TRUE(may_have_huge_element("zset", 1000, evenly(all)));
  EXPECT_FALSE(may_have_huge_element("list", 1'000'000, {all / 90, all * 4 / 5, all}))
      << "only the first block of this queue is nearly empty";
}

TEST(DashboardReadLimits, requests_grow_until_they_reach_their_bytes) {
  EXPECT_EQ(elements_per_request(500, 9000, {}), kRequestElementsMax);
  EXPECT_EQ(elements_per_request(1'000'000, 100 * kMegabyte, {}), 1);
  EXPECT_EQ(elements_per_request(1'000'000, 100 * kMegabyte, {5, 100}), 20);
  EXPECT_EQ(elements_per_request(1'000'000, 100 * kMegabyte, {50, kRequestBytes / 2}), 2);
  EXPECT_EQ(elements_per_request(100, 100 * kMegabyte, {50, 10}), 1);
  EXPECT_EQ(elements_per_request(100, 0, {}), 1);
}

}  // namespace
}  // namespace banyan::dashboard
