#include "data/log/block.h"

#include <gtest/gtest.h>

namespace banyan::log {
namespace {

TEST(BlockChain, counts_a_block_until_it_is_freed) {
  BlockChain chain;
  chain.start(Offset(0));
  for (int i = 0; i < 100; ++i) {
    chain.mark(chain.back(), 0, {});
    chain.grow();
  }
  const auto all_bytes = [&] { return chain.bytes_in_use() + chain.spare_bytes(); };
  const std::size_t before = all_bytes();
  chain.clear();
  Block* const garbage = chain.take_garbage();
  EXPECT_EQ(all_bytes(), before);
  chain.destroy(garbage);
  EXPECT_EQ(chain.spare_bytes(), 16 * sizeof(Block));
}

}  // namespace
}  // namespace banyan::log
