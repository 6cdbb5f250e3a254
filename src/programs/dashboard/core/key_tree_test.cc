#include "programs/dashboard/core/key_tree.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace banyan::dashboard {
namespace {

TEST(DashboardKeyTree, counts_keys_below_each_prefix) {
  KeyTree tree;
  for (const Bytes key : {"user:1:name", "user:1:mail", "user:2:name", "user:all", "a", ":", ""})
    tree.add(key);
  EXPECT_EQ(tree.find("")->keys, 7);
  EXPECT_EQ(tree.find("user:")->keys, 4);
  EXPECT_EQ(tree.find("user:1:")->keys, 2);
  EXPECT_EQ(tree.find("user:")->names, std::vector<std::string>{"user:all"});
  EXPECT_EQ(tree.find(":")->keys, 1);
  EXPECT_EQ(tree.find("user"), nullptr);
  EXPECT_EQ(tree.find("user:3:"), nullptr);
}

TEST(DashboardKeyTree, counts_keys_without_a_place_in_the_prefix_before) {
  KeyTree tree;
  const auto many = static_cast<std::int64_t>(KeyTree::kChildrenMax) + 50;
  for (std::int64_t i = 0; i < many; ++i) tree.add(fmt::format("user:{}:name", i));
  tree.add("session:1");
  const KeyTree::Branch* users = tree.find("user:");
  EXPECT_EQ(users->keys, many);
  EXPECT_EQ(users->children.size(), KeyTree::kChildrenMax);
  EXPECT_EQ(users->names.size(), 50);
  EXPECT_EQ(tree.find("session:")->keys, 1);
}

TEST(DashboardKeyTree, keeps_the_first_names_in_sorted_order) {
  KeyTree tree;
  for (int i = 299; i >= 0; --i) tree.add(fmt::format("{:03}", i * 7 % 300));
  tree.add("000");
  const std::vector<std::string>& names = tree.find("")->names;
  ASSERT_EQ(names.size(), KeyTree::kNamesPerPrefix);
  for (std::size_t i = 0; i < names.size(); ++i) EXPECT_EQ(names[i], fmt::format("{:03}", i));
}

}  // namespace
}  // namespace banyan::dashboard
