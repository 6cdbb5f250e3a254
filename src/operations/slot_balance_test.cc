#include "operations/slot_balance.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>
#include <random>

namespace banyan::operations {
namespace {

using Loads = std::vector<std::int64_t>;

int slots_moved_by(const Balance& balance) {
  int sum = 0;
  for (const SlotRanges& slots : balance.arrivals) sum += count_slots(slots);
  return sum;
}

TEST(SlotBalance, moves_nothing_if_the_loads_are_nearly_equal) {
  Loads costs(200, 100);
  costs[0] = 700;
  EXPECT_EQ(slots_moved_by(balance_costs({{{0, 99}}, {{100, 199}}}, costs)), 0);
  EXPECT_EQ(slots_moved_by(balance_costs({{{0, 99}}, {{100, 199}}}, Loads(200, 0))), 0);
  EXPECT_EQ(slots_moved_by(balance_costs({}, {})), 0);
}

TEST(SlotBalance, fills_a_new_group_with_whole_ranges) {
  const Balance balance = balance_costs({{{0, 149}}, {{150, 299}}, {}}, Loads(300, 10));
  EXPECT_EQ(balance.arrivals[2], (SlotRanges{{100, 149}, {250, 299}}));
  EXPECT_EQ(balance.after, (Loads{1000, 1000, 1000}));
}

TEST(SlotBalance, fills_a_new_group_although_the_others_are_only_a_little_too_heavy) {
  std::vector<SlotRanges> owned(31);
  for (int group = 0; group < 30; ++group)
    owned[static_cast<std::size_t>(group)] = {{group * 310, group * 310 + 309}};
  EXPECT_EQ(balance_costs(owned, Loads(9300, 1)).after, Loads(31, 300));
}

TEST(SlotBalance, prefers_one_hot_slot_to_many_cold_ones) {
  Loads costs(200, 1);
  costs[3] = costs[7] = 80;
  const Balance balance = balance_costs({{{0, 99}}, {{100, 199}}}, costs);
  EXPECT_EQ(balance.arrivals[1], (SlotRanges{{7, 7}}));
  EXPECT_FALSE(balance.too_heavy);
}

TEST(SlotBalance, names_a_slot_that_is_too_heavy_and_leaves_it_in_place) {
  Loads costs(300, 1);
  costs[5] = 1000;
  const Balance balance = balance_costs({{{0, 99}}, {{100, 199}}, {{200, 299}}}, costs);
  EXPECT_EQ(balance.too_heavy, 5);
  EXPECT_EQ(balance.after[0], 1000);
  EXPECT_EQ(slots_moved_by(balance), 99);
}

TEST(SlotBalance, makes_room_for_a_slot_that_fits_nowhere) {
  Loads costs(82, 1);
  costs[0] = costs[1] = 60;
  const Balance balance = balance_costs({{{0, 1}}, {{2, 41}}, {{42, 81}}}, costs);
  EXPECT_EQ(std::ranges::max(balance.after), 67);
}

TEST(SlotBalance, never_makes_things_worse_and_reports_the_true_loads) {
  std::mt19937 random(1);
  for (int attempt = 0; attempt < 500; ++attempt) {
    const int groups = 2 + static_cast<int>(random() % 6);
    const int each = 1 + static_cast<int>(random() % 40);
    std::vector<SlotRanges> owned;
    Loads costs;
    for (int group = 0; group < groups; ++group) {
      owned.push_back({{group * each, group * each + each - 1}});
      const auto most = 1 + random() % 1000;
      for (int slot = 0; slot < each; ++slot)
        costs.push_back(static_cast<std::int64_t>(random() % (random() % 20 ? most : 30 * most)));
    }
    const Balance balance = balance_costs(owned, costs);
    Loads loads(owned.size());
    for (int slot = 0; slot < groups * each; ++slot) {
      auto owner = static_cast<std::size_t>(slot / each);
      for (std::size_t group = 0; group < owned.size(); ++group)
        if (has_slot(balance.arrivals[group], slot)) owner = group;
      loads[owner] += costs[static_cast<std::size_t>(slot)];
    }
    ASSERT_EQ(loads, balance.after);
    ASSERT_LE(std::ranges::max(loads), std::ranges::max(balance.before));
    const std::int64_t mean = std::accumulate(loads.begin(), loads.end(), std::int64_t{0}) / groups;
    ASSERT_LE(std::ranges::max(loads), mean * 11 / 10 + std::ranges::max(costs) + 1);
    for (std::size_t group = 0; group < owned.size(); ++group)
      ASSERT_TRUE(loads[group] > 0 || balance.before[group] == 0);
  }
}

}  // namespace
}  // namespace banyan::operations
