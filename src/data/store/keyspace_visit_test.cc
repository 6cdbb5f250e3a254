#include <gtest/gtest.h>

#include <atomic>
#include <map>
#include <set>
#include <string>
#include <thread>

#include "data/store/keyspace.h"

namespace banyan::store {
namespace {

void insert(Keyspace& keyspace, const std::string& text) {
  const Key key = keyspace.key(text);
  keyspace.lock(Keyspace::lock_of(key));
  keyspace.table_to_fill(0, key).insert(Entry::make(text, StringValue::of("v")), key.hash);
  keyspace.unlock(Keyspace::lock_of(key));
}

void remove(Keyspace& keyspace, const std::string& text) {
  const Key key = keyspace.key(text);
  keyspace.lock(Keyspace::lock_of(key));
  Table& table = keyspace.table_to_fill(0, key);
  Entry::destroy(table.remove(table.find(key.text, key.hash)));
  keyspace.unlock(Keyspace::lock_of(key));
}

TEST(KeyspaceVisitTest, an_empty_database_has_nothing_to_visit) {
  Keyspace keyspace({.secret = {1, 2}});
  Rng rng(1);
  const auto fail_if_called = [](const Entry&) { FAIL(); };
  keyspace.for_each(0, fail_if_called);
  EXPECT_EQ(keyspace.random_entry(0, rng), nullptr);
}

TEST(KeyspaceVisitTest, every_key_is_visited_once_and_picked_now_and_then) {
  Keyspace keyspace({.slots = true, .secret = {1, 2}});
  std::set<std::string> all;
  for (int i = 0; i < 300; ++i) {
    all.insert("key" + std::to_string(i));
    insert(keyspace, "key" + std::to_string(i));
  }
  std::multiset<std::string> visited;
  keyspace.for_each(0, [&](const Entry& entry) { visited.emplace(entry.key()); });
  EXPECT_EQ(visited, std::multiset<std::string>(all.begin(), all.end()));

  Rng rng(1);
  std::set<std::string> picked;
  for (int i = 0; i < 10000; ++i) picked.emplace(keyspace.random_entry(0, rng)->key());
  EXPECT_EQ(picked, all);
}

// Tables grow and shrink all the time, but not during a shared read.
TEST(KeyspaceVisitTest, a_shared_read_of_all_partitions_sees_one_moment) {
  constexpr int kStaying = 500;
  Keyspace keyspace({.workers = 2, .secret = {1, 2}});
  for (int i = 0; i < kStaying; ++i) insert(keyspace, "stays" + std::to_string(i));
  std::atomic<bool> done = false;
  std::thread writer([&] {
    for (int round = 0; round < 5; ++round) {
      for (int i = 0; i < 3000; ++i) insert(keyspace, "goes" + std::to_string(i));
      for (int i = 2999; i >= 0; --i) remove(keyspace, "goes" + std::to_string(i));
    }
    done = true;
  });
  Rng rng(1);
  do {
    if (!keyspace.begin_shared(1, keyspace.all_partitions())) continue;
    std::set<std::string> seen;
    std::size_t coming = 0;
    keyspace.for_each(0, [&](const Entry& entry) {
      EXPECT_TRUE(seen.emplace(entry.key()).second) << entry.key();
      if (entry.key().starts_with("goes")) ++coming;
    });
    EXPECT_EQ(seen.size(), kStaying + coming);
    EXPECT_EQ(seen.size(), keyspace.database(0).size());
    for (std::size_t i = 0; i < coming; ++i)  // they come, and go, in order
      EXPECT_TRUE(seen.contains("goes" + std::to_string(i)));
    EXPECT_NE(keyspace.random_entry(0, rng), nullptr);
    keyspace.end_shared(1);
  } while (!done);
  writer.join();
}

}  // namespace
}  // namespace banyan::store
