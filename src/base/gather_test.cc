#include "base/gather.h"

#include <gtest/gtest.h>

#include <optional>

namespace banyan {
namespace {

TEST(Gather, passes_the_results_in_order_when_the_last_one_has_come) {
  std::optional<std::vector<int>> all;
  auto callbacks = gather<int>(2, [&](std::vector<int> results) { all = std::move(results); });
  callbacks[1](20);
  EXPECT_FALSE(all);
  callbacks[0](10);
  EXPECT_EQ(all, (std::vector{10, 20}));
}

TEST(Gather, does_not_wait_for_no_results) {
  int calls = 0;
  EXPECT_TRUE(gather<int>(0, [&](const std::vector<int>&) { ++calls; }).empty());
  EXPECT_EQ(calls, 1);
}

}  // namespace
}  // namespace banyan
