#include "sim/worlds/active/one_writer_world.h"

#include <gtest/gtest.h>

#include "base/seeds_for_test.h"

namespace banyan::sim {
namespace {

TEST(OneWriterWorld, every_site_ends_like_a_plain_server) {
  for (const std::uint64_t seed : seeds_for_test(10)) {
    const auto compared = run_one_writer_world(seed);
    ASSERT_TRUE(compared) << "dev sim one_writer --seed " << seed;
    EXPECT_GT(*compared, 10U) << "seed " << seed;
  }
}

}  // namespace
}  // namespace banyan::sim
