#include "dispatch/tracking.h"

#include <gtest/gtest.h>

namespace banyan::dispatch {
namespace {

struct TrackingTableTest : testing::Test {
  static store::Key key(Bytes text, std::uint32_t table = 0) {
    return {.text = text, .hash = std::hash<Bytes>()(text), .table = table};
  }
  TrackingTable table{HashSecret{.a = 1, .b = 2}};
};

TEST_F(TrackingTableTest, remembers_each_reader_of_a_key_once_until_the_key_changes) {
  table.add(key("a"), {7, 1});
  table.add(key("a"), {3, 0});
  table.add(key("a"), {7, 1});
  table.add(key("b"), {7, 1});
  EXPECT_EQ(table.keys(), 2U);
  EXPECT_EQ(table.readers(), 3U);
  EXPECT_EQ(table.take(key("a")), (Readers{{3, 0}, {7, 1}}));
  EXPECT_EQ(table.take(key("a")), Readers());
  EXPECT_EQ(table.keys(), 1U);
  EXPECT_EQ(table.readers(), 1U);
}

TEST_F(TrackingTableTest, forgets_other_keys_of_the_partition_when_there_are_too_many) {
  table.add(key("kept"), {1, 0});
  table.add(key("elsewhere", 1), {1, 0});
  table.set_limit(0);  // none
  EXPECT_FALSE(table.is_over_limit());
  table.set_limit(1);
  EXPECT_TRUE(table.is_over_limit());
  EXPECT_FALSE(table.forget_one(0, "kept"));
  table.add(key("old"), {2, 0});
  const auto forgotten = table.forget_one(0, "kept");
  ASSERT_TRUE(forgotten);
  EXPECT_EQ(forgotten->key, "old");
  EXPECT_EQ(forgotten->readers, (Readers{{2, 0}}));
  EXPECT_TRUE(table.forget_one(1));
  EXPECT_FALSE(table.is_over_limit());
}

TEST_F(TrackingTableTest, holds_many_readers_of_many_long_keys) {
  const auto name = [](unsigned number) { return std::string(number, 'k'); };
  Readers all;
  for (std::uint64_t client = 1; client <= 40; ++client) all.push_back({client, 3});
  for (std::size_t step = 0; step < 2 * all.size(); ++step)
    for (unsigned number = 0; number < 200; ++number)
      table.add(key(name(number)), all[step * 7 % all.size()]);
  EXPECT_EQ(table.readers(), 200 * all.size());
  for (unsigned number = 0; number < 200; ++number) EXPECT_EQ(table.take(key(name(number))), all);
}

}  // namespace
}  // namespace banyan::dispatch
