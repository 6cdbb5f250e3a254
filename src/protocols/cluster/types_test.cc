#include "protocols/cluster/types.h"

#include <gtest/gtest.h>

#include "base/rng.h"

namespace banyan::cluster {
namespace {

TEST(SlotSetTest, operations_on_whole_words_agree_with_those_on_single_slots) {
  Rng rng(1);
  SlotSet by_words, by_slots;
  for (int round = 0; round < 300; ++round) {
    const auto first = static_cast<Slot>(rng.below(2) * (kClusterSlots - 256) + rng.below(256));
    const auto last =
        static_cast<Slot>(std::min<std::uint64_t>(first + rng.below(150), kClusterSlots - 1));
    const bool adds = rng.chance(0.5);
    for (Slot slot = first; slot <= last; ++slot) adds ? by_slots.add(slot) : by_slots.remove(slot);
    SlotSet removed;
    (adds ? by_words : removed).add({first, last});
    by_words = by_words.without(removed);
    ASSERT_EQ(by_words, by_slots);

    SlotSet listed;
    for (const SlotSet::Range& range : by_words.ranges()) {
      EXPECT_TRUE(range.first == 0 || !by_words.has(static_cast<Slot>(range.first - 1)));
      listed.add(range);
    }
    ASSERT_EQ(listed, by_slots);
    ASSERT_EQ(SlotSet::from_bytes(by_words.bytes()), by_slots);
  }
}

TEST(SlotSetTest, sets_of_one_size_differ_if_their_slots_do) {
  SlotSet low, high;
  low.add({0, 9});
  high.add({kClusterSlots - 10, kClusterSlots - 1});
  EXPECT_NE(low, high);
  EXPECT_NE(low, SlotSet());
}

TEST(NodeIdTest, ids_are_ordered_as_their_texts) {
  const auto id = [](const std::string& beginning) {
    return NodeId::parse(beginning + std::string(NodeId::kBytes - beginning.size(), '0')).value();
  };
  EXPECT_LT(NodeId(), id("0"));
  EXPECT_LT(id("0z"), id("10"));
  EXPECT_LT(id("aaaaaaaa9z"), id("aaaaaaaaa0"));
  EXPECT_EQ(id("abc"), id("abc0"));
}

}  // namespace
}  // namespace banyan::cluster
