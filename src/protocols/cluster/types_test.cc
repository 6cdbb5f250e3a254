#include "protocols/cluster/types.h"

#include <gtest/gtest.h>

#include "base/rng.h"

namespace banyan::cluster {
namespace {

TEST(SlotSetTest, operations_on_whole_words_agree_with_those_on_single_slots) {
  Rng rng(1);
  SlotSet by_words, by_slots;
  for (int round = 0; round < 300; ++round) {
    const auto first = static_cast<Slot>(rng.below(2) * (kSlots - 256) + rng.below(256));
    const auto last =
        static_cast<Slot>(std::min<std::uint64_t>(first + rng.below(150), kSlots - 1));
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
  }
}

}  // namespace
}  // namespace banyan::cluster
