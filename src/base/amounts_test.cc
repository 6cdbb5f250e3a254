#include "base/amounts.h"

#include <gtest/gtest.h>

namespace banyan {
namespace {

TEST(Amounts, only_one_takes_the_singular) {
  EXPECT_EQ(counted(0, "key"), "0 keys");
  EXPECT_EQ(counted(1U, "key"), "1 key");
  EXPECT_EQ(counted(1, "key has", "keys have"), "1 key has");
  EXPECT_EQ(counted(2, "key has", "keys have"), "2 keys have");
}

TEST(Amounts, memory_has_binary_units) {
  EXPECT_EQ(memory_text(1), "1 byte");
  EXPECT_EQ(memory_text(1023), "1023 bytes");
  EXPECT_EQ(memory_text(1024), "1.0 KiB");
  EXPECT_EQ(memory_text(std::int64_t{3} << 29), "1.5 GiB");
  EXPECT_EQ(memory_text(UINT64_MAX), "16.0 EiB");
}

}  // namespace
}  // namespace banyan
