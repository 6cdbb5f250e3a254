#include "sim/worlds/replication/quorum_world.h"

#include <gtest/gtest.h>

#include "base/seeds_for_test.h"
#include "sim/worlds/replication/quorum_registers.h"

namespace banyan::sim {
namespace {

TEST(QuorumWorld, holds_and_the_same_seed_gives_the_same_events) {
  std::uint64_t acknowledged = 0, epochs = 0, changes = 0, restores = 0;
  const Seeds seeds = seeds_for_test(10);
  for (const std::uint64_t seed : seeds) {
    const auto first = run_quorum_world(seed);
    const auto second = runs_twice(seeds) ? run_quorum_world(seed) : first;
    ASSERT_TRUE(first && second) << "dev sim quorum --seed " << seed;
    EXPECT_EQ(first->event_hash, second->event_hash) << "seed " << seed;
    acknowledged += first->acknowledged;
    epochs += first->epochs;
    changes += first->changes;
    restores += first->restores;
  }
  if (!seeds.is_whole) return;
  EXPECT_GT(acknowledged, 100 * seeds.count);
  EXPECT_GT(epochs, seeds.count);
  EXPECT_GT(changes, 0U);
  EXPECT_GT(restores, 0U);
}

TEST(QuorumRegisters, find_what_was_lost_or_outdated) {
  const auto at = [](int second) { return Instant(std::chrono::seconds(second)); };
  const auto judge = [&](int read, int began, bool may_be_old) {
    QuorumRegisters registers;
    const int first = registers.begin_write(0, at(1)), second = registers.begin_write(0, at(3));
    registers.on_acknowledged(0, first, at(2));
    registers.on_acknowledged(0, second, at(5));
    const int refused = registers.begin_write(0, at(6));
    registers.on_refused(0, refused);
    registers.on_read(0, read, at(began), at(began + 1), may_be_old);
    return registers.failure().empty();
  };
  EXPECT_TRUE(judge(2, 6, false));
  EXPECT_TRUE(judge(1, 4, false)) << "the second write was not answered when the read began";
  EXPECT_FALSE(judge(1, 6, false));
  EXPECT_TRUE(judge(1, 6, true));
  EXPECT_FALSE(judge(0, 6, false));
  EXPECT_FALSE(judge(3, 7, false)) << "a write that was refused";
}

TEST(QuorumRegisters, find_a_value_that_comes_back) {
  const auto at = [](int second) { return Instant(std::chrono::seconds(second)); };
  QuorumRegisters registers;
  const int first = registers.begin_write(0, at(1)), second = registers.begin_write(0, at(1));
  registers.on_read(0, first, at(2), at(3), false);
  registers.on_read(0, second, at(4), at(5), false);
  EXPECT_EQ(registers.failure(), "") << "the writes were under way at the same time";
  registers.on_read(0, first, at(6), at(7), false);
  EXPECT_NE(registers.failure(), "");
}

}  // namespace
}  // namespace banyan::sim
