#include "protocols/quorum/lineage.h"

#include <gtest/gtest.h>

namespace banyan::quorum {
namespace {

std::string history_id(char random, char group, std::uint32_t term) {
  return Lineage{std::string(12, group), term}.mark(std::string(40, random));
}

TEST(Lineage, is_read_back_from_an_id_that_is_still_forty_hexadecimal_digits) {
  const std::string id = history_id('1', 'a', 0x2b);
  EXPECT_EQ(id, "11111111111111e90c0002aaaaaaaaaaaa00002b");
  const Lineage lineage = Lineage::of(id);
  EXPECT_TRUE(lineage.is_marked);
  EXPECT_EQ(lineage.group, "aaaaaaaaaaaa");
  EXPECT_EQ(lineage.promoted().term, 0x2cU);
  EXPECT_EQ(Lineage::of(history_id('1', 'a', 0xffffff)).promoted().term, 0xffffffU);
}

TEST(Lineage, all_successors_of_a_redis_agree_on_its_group) {
  const std::string redis = std::string(28, '7') + "0123456789ab";
  EXPECT_FALSE(Lineage::of(redis).is_marked);
  EXPECT_EQ(Lineage::of(Lineage::of(redis).promoted().mark(std::string(40, '3'))).group,
            "0123456789ab");
  EXPECT_FALSE(Lineage::of("?").is_marked);
  EXPECT_FALSE(Lineage::of("11111111111111e90c0002aaaaaaaaaaaa-0002b").is_marked);
}

TEST(Lineage, an_id_of_voters_names_their_epoch_and_group) {
  const std::string old = with_epoch(std::string(40, '1'), 7), id = with_voters(old, "abcdabcd");
  EXPECT_EQ(epoch_of(id), 7U);
  EXPECT_EQ(epoch_of(history_id('1', 'a', 7)), 0U);
  EXPECT_FALSE(is_of_other_voters(id, "abcdabcd") || is_of_other_voters(old, "abcdabcd"));
  EXPECT_TRUE(is_of_other_voters(id, "12341234"));
}

}  // namespace
}  // namespace banyan::quorum
