#include "data/store/lock_set.h"

#include <gtest/gtest.h>

#include <set>
#include <vector>

#include "base/rng.h"
#include "data/store/keyspace.h"

namespace banyan::store {
namespace {

TEST(LockSet, has_the_members_of_an_ordered_set) {
  Rng rng(3);
  LockSet set;
  std::set<unsigned> model;
  for (int step = 0; step < 5000; ++step) {
    const auto partition = static_cast<unsigned>(rng.below(16) * 67 % kPartitionsMax);
    if (rng.chance(0.01)) {
      set.clear();
      model.clear();
    } else if (rng.chance(0.5)) {
      set |= LockSet(partition);
      model.insert(partition);
    } else {
      set.remove(partition);
      model.erase(partition);
    }
    std::vector<unsigned> members;
    set.for_each([&](unsigned member) { members.push_back(member); });
    ASSERT_EQ(members, std::vector(model.begin(), model.end()));
    ASSERT_EQ(set.size(), model.size());
    ASSERT_EQ(set.contains(partition), model.contains(partition));
    ASSERT_EQ(set.empty(), model.empty());
    ASSERT_EQ(set == LockSet(), model.empty());
  }
}

TEST(Partitions, follow_the_workers) {
  const auto count = [](const KeyspaceOptions& options) {
    const Keyspace keyspace(options);
    EXPECT_EQ(keyspace.all_partitions().size(), keyspace.partition_count());
    for (int key = 0; key < 1000 && keyspace.is_threaded(); ++key)
      EXPECT_LT(partition_of(keyspace.key(std::to_string(key)).table), keyspace.partition_count());
    return keyspace.partition_count();
  };
  EXPECT_EQ(count({.workers = 1, .secret = {1, 2}}), 64U);
  EXPECT_EQ(count({.workers = 2, .secret = {1, 2}}), 512U);
  EXPECT_EQ(count({.workers = 64, .secret = {1, 2}}), 1024U);
  EXPECT_EQ(count({.databases = 1, .slots = true, .workers = 2, .secret = {1, 2}}), 1024U);
  EXPECT_EQ(count({.databases = 256, .workers = 8, .secret = {1, 2}}), 256U);
  EXPECT_EQ(count({.databases = 70'000, .workers = 8, .secret = {1, 2}}), 64U);
}

}  // namespace
}  // namespace banyan::store
