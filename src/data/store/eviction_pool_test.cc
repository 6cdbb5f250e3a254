#include "data/store/eviction_pool.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>

namespace banyan::store {
namespace {

constexpr auto kAnyTable = [](std::uint32_t) { return true; };

struct EvictionPoolTest : testing::Test {
  void insert(Keyspace& to, const std::string& text, std::uint32_t access = 0,
              UnixMs expiry = kNoExpiry) {
    const Key key = to.key(text);
    Entry* entry = Entry::make(text, StringValue::of("v"), expiry);
    entry->set_access(access);
    to.table_to_fill(0, key).insert(entry, key.hash);
  }
  // The key of a candidate, which leaves the keyspace; "" when it was not there any more.
  std::string evict(Keyspace& from, const Candidate& candidate) {
    Table& table = from.database(candidate.database).table(candidate.table);
    const Table::Slot slot = table.find_entry(candidate.bucket, candidate.entry);
    if (!slot) return "";
    Entry* entry = table.remove(slot);
    std::string key(entry->key());
    Entry::destroy(entry);
    return key;
  }

  Rng rng{1};
};

TEST_F(EvictionPoolTest, keeps_the_candidates_with_the_highest_scores) {
  EvictionPool pool(1);
  std::vector<Entry*> entries;
  for (int i = 0; i < 100; ++i) entries.push_back(Entry::make("k", StringValue::of("v")));
  for (std::uint64_t i = 0; i < 100; ++i) pool.offer({.score = i * 37 % 100, .entry = entries[i]});
  pool.offer({.score = 99, .entry = entries[27]});  // 27 * 37 ends in 99: it is there already
  for (std::uint64_t best = 99; best > 99 - EvictionPool::kSize; --best) {
    ASSERT_FALSE(pool.empty());
    EXPECT_EQ(pool.take_best().score, best);
  }
  EXPECT_TRUE(pool.empty());
  for (Entry* entry : entries) Entry::destroy(entry);
}

TEST_F(EvictionPoolTest, an_empty_database_has_no_candidates) {
  for (const bool has_slots : {false, true}) {
    Keyspace keyspace({.slots = has_slots, .secret = {1, 2}});
    EvictionPool pool(16);
    const auto score = [](const Entry&) { return std::uint64_t{1}; };
    EXPECT_FALSE(pool.gather(keyspace, {.database = 3}, rng, kAnyTable, score));
    insert(keyspace, "stays");
    EXPECT_FALSE(pool.gather(keyspace, {.only_expiring = true}, rng, kAnyTable, score));
    EXPECT_FALSE(pool.gather(keyspace, {}, rng, [](std::uint32_t) { return false; }, score));
    EXPECT_TRUE(pool.empty());
    EXPECT_TRUE(pool.gather(keyspace, {}, rng, kAnyTable, score));
    EXPECT_EQ(evict(keyspace, pool.take_best()), "stays");
  }
}

// In a cluster one slot may have nearly all keys.
TEST_F(EvictionPoolTest, each_key_is_looked_at_about_as_often_however_the_slots_are_filled) {
  Keyspace keyspace({.slots = true, .secret = {1, 2}});
  constexpr int kTogether = 4000, kAlone = 1000;
  for (int i = 0; i < kTogether; ++i) insert(keyspace, "{same}" + std::to_string(i));
  for (int i = 0; i < kAlone; ++i) insert(keyspace, "key" + std::to_string(i));
  EvictionPool pool(1);
  std::map<bool, std::uint64_t> looks;
  for (int i = 0; i < 100'000; ++i)
    pool.gather(keyspace, {}, rng, kAnyTable, [&](const Entry& entry) {
      ++looks[entry.key().starts_with('{')];
      return std::uint64_t{0};
    });
  const double together = static_cast<double>(looks[true]) / kTogether;
  const double alone = static_cast<double>(looks[false]) / kAlone;
  EXPECT_NEAR(alone / together, 1, 0.25);
}

TEST_F(EvictionPoolTest, finds_the_few_keys_with_an_expiry_among_many) {
  Keyspace keyspace({.secret = {1, 2}});
  for (int i = 0; i < 50'000; ++i) insert(keyspace, "key" + std::to_string(i));
  std::set<std::string> expiring;
  for (int i = 0; i < 20; ++i) {
    expiring.insert("short" + std::to_string(i));
    insert(keyspace, "short" + std::to_string(i), 0, 1'000'000 + i);
  }
  EvictionPool pool(1);
  while (pool.gather(keyspace, {.only_expiring = true}, rng, kAnyTable, [](const Entry& entry) {
    EXPECT_TRUE(entry.has_expiry());
    return ~static_cast<std::uint64_t>(entry.expiry());
  })) {
    while (!pool.empty()) {
      const std::string key = evict(keyspace, pool.take_best());
      EXPECT_TRUE(key.empty() || expiring.erase(key) == 1) << key;
    }
  }
  EXPECT_TRUE(expiring.empty());
  EXPECT_EQ(keyspace.database(0).size(), 50'000U);
}

TEST_F(EvictionPoolTest, what_goes_is_nearly_always_among_the_worst_fifth) {
  Keyspace keyspace({.secret = {1, 2}});
  constexpr std::uint32_t kKeys = 20'000, kEvicted = 1'000;
  for (std::uint32_t i = 0; i < kKeys; ++i) insert(keyspace, std::to_string(i), i);
  EvictionPool pool(1);
  std::uint32_t evicted = 0, good = 0;
  while (evicted < kEvicted) {
    pool.gather(keyspace, {}, rng, kAnyTable,
                [](const Entry& entry) { return std::uint64_t{kKeys} - entry.access(); });
    const std::string key = evict(keyspace, pool.take_best());
    if (key.empty()) continue;
    ++evicted;
    if (std::stoul(key) < kKeys / 5) ++good;
  }
  // Five keys a sample give nine of ten; keys taken at random would give two.
  EXPECT_GT(good, kEvicted * 85 / 100);
}

}  // namespace
}  // namespace banyan::store
