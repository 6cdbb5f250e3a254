#include <gtest/gtest.h>

#include <atomic>
#include <map>
#include <set>
#include <string>
#include <thread>

#include "data/store/visible_keys.h"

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
  EXPECT_EQ(VisibleKeys(keyspace, 0).random_entry(rng), nullptr);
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
  for (int i = 0; i < 10000; ++i) picked.emplace(VisibleKeys(keyspace, 0).random_entry(rng)->key());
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
    EXPECT_NE(VisibleKeys(keyspace, 0).random_entry(rng), nullptr);
    keyspace.end_shared(1);
  } while (!done);
  writer.join();
}

// The slots of {b}, {c} and {a} are 3300, 7365 and 15495.
TEST(KeyspaceVisitTest, hidden_tables_are_neither_listed_nor_counted) {
  Keyspace keyspace({.slots = true, .secret = {1, 2}});
  for (int i = 0; i < 300; ++i) insert(keyspace, "{b}" + std::to_string(i));
  for (const char* text : {"{c}1", "{c}2", "{a}1"}) insert(keyspace, text);
  const auto expect_visible = [&](std::vector<TableRange> hidden,
                                  const std::set<std::string>& wanted) {
    keyspace.hide(std::move(hidden));
    const VisibleKeys visible(keyspace, 0);
    std::set<std::string> listed, scanned, picked;
    visible.for_each([&](const Entry& entry) { listed.emplace(entry.key()); });
    EXPECT_EQ(keyspace.scan(0, 0, 10, [&](const Entry& entry) { scanned.emplace(entry.key()); }),
              0);
    Rng rng(1);
    for (int i = 0; i < 200; ++i)
      if (const Entry* const entry = visible.random_entry(rng)) picked.emplace(entry->key());
    EXPECT_EQ(listed, wanted);
    EXPECT_EQ(scanned, wanted);
    EXPECT_EQ(picked, wanted);
    EXPECT_EQ(visible.size(), wanted.size());
    EXPECT_EQ(visible.table(3300), nullptr);
  };
  expect_visible({{3300, 3300}}, {"{c}1", "{c}2", "{a}1"});
  expect_visible({{0, 7364}, {7366, 16383}}, {"{c}1", "{c}2"});
  expect_visible({{1, 2}, {3300, 7365}, {15496, 15496}}, {"{a}1"});
  expect_visible({{0, 16383}}, {});
  std::size_t stored = 0;
  keyspace.for_each(0, [&](const Entry&) { ++stored; });
  EXPECT_EQ(stored, 303);
  keyspace.hide({});
  EXPECT_EQ(VisibleKeys(keyspace, 0).size(), 303);
}

}  // namespace
}  // namespace banyan::store
