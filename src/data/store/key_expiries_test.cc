// What a table finds to have expired, compared with a map of all keys, however keys change
// meanwhile.
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>

#include "base/seeds_for_test.h"
#include "data/store/keyspace.h"

namespace banyan::store {
namespace {

struct KeyExpiriesTest : testing::Test {
  TableContext context{.secret = {11, 22}};
  SnapshotGuard guard{context};
  TableSet tables{1, context};
  Table& table = tables.table(0);

  Table::Slot find(const std::string& key) const {
    return table.find(key, hash_bytes(key, context.secret));
  }
  void set(const std::string& key, UnixMs expiry) {
    if (const Table::Slot slot = find(key)) {
      table.end_write(slot, Entry::with_expiry(table.begin_write(slot), expiry));
    } else {
      table.insert(Entry::make(key, StringValue::of("v"), expiry), hash_bytes(key, context.secret));
    }
  }
  void remove(const std::string& key) { Entry::destroy(table.remove(find(key))); }

  // Removes what has expired, as ActiveExpiry does: the keys, in some order.
  std::multiset<std::string> expire(UnixMs now) {
    std::multiset<std::string> all;
    while (tables.soonest_expiry(0) < now) {
      const Table::Expired found = table.find_expired(now, 10);
      looked_at += found.looked_at;
      for (const std::string& key : found.keys) {
        all.insert(key);
        remove(key);
      }
    }
    return all;
  }
  std::uint64_t looked_at = 0;
};

TEST_F(KeyExpiriesTest, few_expired_keys_are_found_without_looking_at_the_others) {
  for (int i = 0; i < 100000; ++i) set("long" + std::to_string(i), 1000000 + i);
  for (int i = 0; i < 60; ++i) set("short" + std::to_string(i), 1000);
  EXPECT_TRUE(expire(1000).empty());
  EXPECT_EQ(looked_at, 0U);
  EXPECT_EQ(expire(1001).size(), 60U);
  EXPECT_LT(looked_at, 60U * 20);
  looked_at = 0;
  EXPECT_TRUE(expire(900000).empty());
  EXPECT_LT(looked_at, 60U * 20);
}

TEST_F(KeyExpiriesTest, keys_without_an_expiry_cost_nothing_when_others_expire) {
  for (int i = 0; i < 4; ++i) set("session" + std::to_string(i), 1000);
  for (int i = 0; i < 100000; ++i) set("stays" + std::to_string(i), kNoExpiry);
  std::size_t sampled = 0;
  table.sample_expiring(100, [&](const Entry&) { ++sampled; });
  EXPECT_EQ(sampled, 4U);
  EXPECT_EQ(expire(1001).size(), 4U);
  EXPECT_LE(looked_at, 4U);
  EXPECT_EQ(table.size(), 100000U);
}

TEST_F(KeyExpiriesTest, every_key_expires_in_time_however_the_table_changes) {
  const Seeds cycles = unhalved_seeds_for_test(5);  // of growing and shrinking
  Rng rng(4 + cycles.first);
  std::map<std::string, UnixMs> model;
  UnixMs now = 1000;
  for (std::uint64_t step = 0; step < 40000 * cycles.count; ++step) {
    const bool growing = step / 20000 % 2 == 0;
    const std::string key = "k" + std::to_string(rng.below(20000));
    if (rng.chance(growing ? 0.8 : 0.3)) {
      const UnixMs expiry =
          rng.chance(0.4) ? kNoExpiry : now + static_cast<UnixMs>(rng.below(growing ? 9000 : 50));
      set(key, expiry);
      model[key] = expiry;
    } else if (model.erase(key) == 1) {
      remove(key);
    }
    if (step % 50 != 0) continue;
    now += 7;
    std::multiset<std::string> expected;
    std::erase_if(model, [&](const auto& item) {
      const bool is_over = item.second != kNoExpiry && item.second < now;
      if (is_over) expected.insert(item.first);
      return is_over;
    });
    ASSERT_EQ(expire(now), expected) << "at step " << step;
    ASSERT_EQ(table.size(), model.size());
  }
}

}  // namespace
}  // namespace banyan::store
