#include "node/storage/memory_budget.h"

#include <gtest/gtest.h>

namespace banyan::node {
namespace {

constexpr std::int64_t kGib = std::int64_t{1} << 30;

std::int64_t derived(const Machine& machine, std::int64_t maxmemory = 0, std::int64_t budget = 0) {
  return memory_budget({.max_bytes = maxmemory, .is_automatic = true, .budget_bytes = budget},
                       machine)
      .limit;
}

TEST(MemoryBudgetTest, the_data_get_three_quarters_of_the_smaller_of_budget_and_machine) {
  EXPECT_GE(derived({4 * kGib, 100 * kGib}), 3 * kGib);
  EXPECT_EQ(derived({64 * kGib, 100 * kGib}, 0, 4 * kGib), derived({4 * kGib, 100 * kGib}));
  EXPECT_EQ(derived({4 * kGib, 100 * kGib}, 0, 64 * kGib), derived({4 * kGib, 100 * kGib}));
}

TEST(MemoryBudgetTest, the_limit_exceeds_what_fits_twice_only_as_far_as_the_disk_allows) {
  const std::int64_t twice = MemoryBudget{8 * kGib}.for_two_copies();
  EXPECT_EQ(derived({8 * kGib, 0}), twice);
  EXPECT_EQ(derived({8 * kGib, 10 * kGib}), twice);
  EXPECT_EQ(derived({8 * kGib, 16 * kGib}), 4 * kGib);
  EXPECT_EQ(derived({8 * kGib, 10 * kGib}, 5 * kGib), 5 * kGib);
}

TEST(MemoryBudgetTest, a_chosen_limit_is_lowered_only_if_its_files_could_not_be_replaced) {
  using Files = Machine::Files;
  const std::int64_t twice = MemoryBudget{8 * kGib}.for_two_copies();
  EXPECT_EQ(derived({8 * kGib, kGib, Files::none}, 5 * kGib), 5 * kGib);
  EXPECT_EQ(derived({8 * kGib, 10 * kGib, Files::snapshots}, 5 * kGib), 5 * kGib);
  EXPECT_EQ(derived({8 * kGib, 8 * kGib, Files::snapshots}, 5 * kGib), 4 * kGib);
  EXPECT_EQ(derived({8 * kGib, 12 * kGib, Files::append_only}, 5 * kGib), 4 * kGib);
  EXPECT_EQ(derived({8 * kGib, kGib, Files::append_only}, 5 * kGib), twice);
  EXPECT_EQ(derived({8 * kGib, kGib, Files::append_only}, kGib), kGib);
}

TEST(MemoryBudgetTest, a_shared_disk_bounds_the_data_by_the_files_that_the_server_writes) {
  const auto on_shared_disk = [](Machine::Files files, std::int64_t room) {
    return derived({.memory = 8 * kGib, .disk = room, .files = files, .disk_size = 100 * kGib});
  };
  using Files = Machine::Files;
  const std::int64_t most = MemoryBudget{8 * kGib}.for_data();
  EXPECT_EQ(on_shared_disk(Files::none, kGib), most);
  EXPECT_EQ(on_shared_disk(Files::transfers, 7 * kGib), most);
  EXPECT_LT(on_shared_disk(Files::transfers, 5 * kGib), 5 * kGib);
  EXPECT_EQ(on_shared_disk(Files::snapshots, 14 * kGib), most);
  EXPECT_LT(on_shared_disk(Files::snapshots, 10 * kGib), 5 * kGib);
  EXPECT_EQ(on_shared_disk(Files::append_only, 16 * kGib), 4 * kGib);
}

TEST(MemoryBudgetTest, a_full_cache_lends_what_is_free_up_to_half_a_second_copy) {
  const MemoryBudget budget{8 * kGib};
  const std::int64_t data = budget.for_data(), half = budget.for_two_copies() / 2;
  EXPECT_EQ(loans_of(budget, {.allocated = data, .resident = data}, 1), (Loans{half, half}));
  const std::int64_t resident = budget.total / 100 * 87, free = budget.total / 100 * 10;
  EXPECT_EQ(loans_of(budget, {.allocated = data, .resident = resident}, 1), (Loans{free, free}));
  // What clients hold is no longer free for scripts.
  EXPECT_EQ(
      loans_of(budget, {.allocated = data + free, .resident = resident + free, .clients = free}, 1),
      (Loans{free, budget.total / 16}));
}

TEST(MemoryBudgetTest, the_memory_that_data_need_is_enough_for_them) {
  for (const std::int64_t data : {kGib / 16, kGib + 7, 100 * kGib})
    EXPECT_GE(MemoryBudget{MemoryBudget::needed_for(data)}.for_data(), data);
}

}  // namespace
}  // namespace banyan::node
