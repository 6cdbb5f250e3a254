#include "sim/worlds/server/workers_world.h"

#include <fstream>
#include <set>

#include <gtest/gtest.h>

#include "base/yield_point.h"

namespace banyan::sim {
namespace {

TEST(WorkersWorld, holds_for_the_seeds_that_once_failed) {
  if (!kYields) GTEST_SKIP() << "with NDEBUG no worker gives way";
  std::ifstream file("sim/seeds/workers.txt");
  int count = 0;
  for (std::string line; std::getline(file, line);) {
    if (line.empty() || line.starts_with('#')) continue;
    ++count;
    const auto result = run_workers_world(std::stoull(line));
    EXPECT_TRUE(result) << "dev sim workers --seed " << line << "\n" << result.error().describe();
  }
  EXPECT_GT(count, 0);
}

TEST(WorkersWorld, the_same_seed_gives_the_same_events) {
  if (!kYields) GTEST_SKIP() << "with NDEBUG no worker gives way";
  std::set<std::string> plays;
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    const auto first = run_workers_world(seed), second = run_workers_world(seed);
    ASSERT_TRUE(first && second) << "dev sim workers --seed " << seed;
    EXPECT_EQ(first->event_hash, second->event_hash) << "seed " << seed;
    plays.insert(first->play);
  }
  EXPECT_GT(plays.size(), 8U);
}

}  // namespace
}  // namespace banyan::sim
