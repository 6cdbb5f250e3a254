#include "data/store/defrag_pass.h"

#include <gtest/gtest.h>

#include "base/block_mover_for_test.h"
#include "data/values/set.h"

namespace banyan::store {
namespace {

struct DefragPassTest : testing::Test {
  void insert(unsigned database, Entry* entry) {
    const Key key = keyspace.key(entry->key());
    keyspace.table_to_fill(database, key).insert(entry, key.hash);
  }
  void insert_large_set() {
    Entry* const entry = Entry::make_collection("set", values::Type::set);
    for (int i = 0; i < 5000; ++i)
      values::Set(entry->body()).add(std::to_string(i) + std::string(200, 'm'), {});
    insert(0, entry);
  }

  Keyspace keyspace{{.secret = {1, 2}}};
  EagerMover mover;
  DefragPass::KeyCounts keys;
  DefragPass pass{keyspace, mover, keys};
};

TEST_F(DefragPassTest, every_key_of_every_database_moves_once_and_is_found_again) {
  const auto value_of = [](unsigned i) { return std::string(i * 3, 'v'); };
  for (unsigned i = 0; i < 3000; ++i)
    insert(i % 2 * 15, Entry::make(std::to_string(i), StringValue::of(value_of(i))));
  while (!pass.next_lock().empty()) pass.step();
  EXPECT_EQ(keys.hits, 3000U);
  for (unsigned i = 0; i < 3000; ++i) {
    const std::string name = std::to_string(i);
    const Key key = keyspace.key(name);
    const Table::Slot slot = keyspace.table(i % 2 * 15, key).find(key.text, key.hash);
    IntegerText room;
    ASSERT_TRUE(slot && slot.entry()->text(room) == value_of(i)) << i;
  }
}

TEST_F(DefragPassTest, a_large_value_moves_in_small_steps) {
  insert_large_set();
  while (!pass.next_lock().empty()) {
    const std::uint64_t before = mover.hits;
    pass.step();
    EXPECT_LT(mover.hits - before, 200U);
  }
  EXPECT_GT(mover.hits, 5000U);
}

TEST_F(DefragPassTest, the_database_may_be_flushed_in_the_middle_of_a_value) {
  insert_large_set();
  while (mover.hits < 100 && !pass.next_lock().empty()) pass.step();
  keyspace.detach(0);
  const std::uint64_t before = mover.hits;
  while (!pass.next_lock().empty()) pass.step();
  EXPECT_EQ(mover.hits, before);
}

}  // namespace
}  // namespace banyan::store
