#include <gtest/gtest.h>

#include "base/seeds_for_test.h"
#include "sim/worlds/cluster/key_migration_world.h"
#include "sim/worlds/cluster/slot_migration_world.h"

namespace banyan::sim {
namespace {

// `dev sim` runs many more seeds. The worlds must also contain trouble, or all checks would hold
// trivially.
TEST(KeyMigrationWorld, holds_and_the_same_seed_gives_the_same_events) {
  KeyMigrationReport all;
  for (std::uint64_t seed = 1; seed <= half_under_sanitizers(10); ++seed) {
    const auto first = run_key_migration_world(seed), second = run_key_migration_world(seed);
    ASSERT_TRUE(first && second) << "dev sim key_migration --seed " << seed;
    EXPECT_EQ(first->event_hash, second->event_hash) << "seed " << seed;
    all.moved += first->moved;
    all.failed += first->failed;
    all.resent += first->resent;
  }
  EXPECT_GT(all.moved, 0U);
  EXPECT_GT(all.failed, 0U);
  EXPECT_GT(all.resent, 0U);
}

TEST(SlotMigrationWorld, holds_and_the_same_seed_gives_the_same_events) {
  SlotMigrationReport all;
  for (std::uint64_t seed = 1; seed <= half_under_sanitizers(10); ++seed) {
    const auto first = run_slot_migration_world(seed), second = run_slot_migration_world(seed);
    ASSERT_TRUE(first && second) << "dev sim slot_migration --seed " << seed;
    EXPECT_EQ(first->event_hash, second->event_hash) << "seed " << seed;
    all.successes += first->successes;
    all.failures += first->failures;
    all.grants += first->grants;
  }
  EXPECT_GT(all.successes, 10U);
  EXPECT_GT(all.failures, 0U);
  EXPECT_GT(all.grants, all.successes) << "some grants are refused";
}

}  // namespace
}  // namespace banyan::sim
