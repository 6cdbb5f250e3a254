#include "data/log/ancestry.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace banyan::log {
namespace {

Position position_in(std::size_t history, std::int64_t offset) {
  return {*ReplicationId::parse(fmt::format("{:040x}", history)), Offset(offset)};
}

TEST(Ancestry, contains_each_ancestor_up_to_its_end) {
  Ancestry ancestry;
  ancestry.add(position_in(1, 50));
  ancestry.add(position_in(2, 80));
  EXPECT_TRUE(ancestry.contains(position_in(1, 50)));
  EXPECT_FALSE(ancestry.contains(position_in(1, 51)));
  EXPECT_TRUE(ancestry.contains(position_in(2, 0)));
  EXPECT_FALSE(ancestry.contains(position_in(3, 0)));
}

TEST(Ancestry, keeps_the_longer_of_two_ends_of_one_history) {
  Ancestry ancestry;
  for (const std::int64_t end : {40, 50, 45}) ancestry.add(position_in(1, end));
  EXPECT_EQ(ancestry.text(), position_in(1, 50).text());
}

TEST(Ancestry, forgets_the_oldest_ancestor_first) {
  Ancestry ancestry;
  for (std::size_t i = 1; i <= Ancestry::kAncestorsMax + 1; ++i) ancestry.add(position_in(i, 7));
  EXPECT_FALSE(ancestry.contains(position_in(1, 0)));
  EXPECT_TRUE(ancestry.contains(position_in(2, 7)));
  EXPECT_EQ(Ancestry::parse(ancestry.text()).text(), ancestry.text());
}

TEST(Ancestry, reads_only_what_is_a_position) {
  const std::string id(40, 'a'), none(40, '0'), good = position_in(1, 5).text();
  const std::string text =
      fmt::format(",x,{0},{0}:,{0}:-1,{0}:9223372036854775807,{1}:5,:5,{2},", id, none, good);
  EXPECT_EQ(Ancestry::parse(text).text(), good);
  EXPECT_EQ(Ancestry::parse_note(Ancestry::note(position_in(1, 5))), position_in(1, 5));
  EXPECT_EQ(Ancestry::parse_note("epoch:5"), std::nullopt);
}

}  // namespace
}  // namespace banyan::log
