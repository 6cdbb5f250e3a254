#include "node/disk/recent_misses.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <random>
#include <vector>

namespace banyan::node {
namespace {

TEST(RecentMisses, KnowsAKeyAtItsSecondRead) {
  RecentMisses misses;
  misses.resize(1 << 20);
  EXPECT_FALSE(misses.note(0x1234'0000'0001));
  EXPECT_FALSE(misses.note(0x5678'0000'0002));
  EXPECT_TRUE(misses.note(0x1234'0000'0001));
}

TEST(RecentMisses, LetsInAllKeysThatShareAPlaceAndAreReadInTurn) {
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    std::mt19937_64 random(seed);
    RecentMisses misses;
    misses.resize(1 << 20);
    std::vector<std::uint64_t> cold(2 + seed % 3);
    for (std::uint64_t& hash : cold) hash = random() << 32;
    for (int round = 0; round < 500 && !cold.empty(); ++round)
      std::erase_if(cold, [&](std::uint64_t hash) { return misses.note(hash); });
    EXPECT_TRUE(cold.empty()) << "seed " << seed;
  }
}

}  // namespace
}  // namespace banyan::node
