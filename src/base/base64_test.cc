#include "base/base64.h"

#include <gtest/gtest.h>

namespace banyan {
namespace {

TEST(Base64, decodes_what_it_encodes) {
  EXPECT_EQ(to_base64("ab"), "YWI=");
  EXPECT_EQ(to_unpadded_base64("ab"), "YWI");
  std::string bytes;
  for (int i = 0; i < 300; ++i) {
    EXPECT_EQ(from_base64(to_base64(bytes)), bytes);
    EXPECT_EQ(from_unpadded_base64(to_unpadded_base64(bytes)), bytes);
    bytes += static_cast<char>(i);
  }
}

TEST(Base64, decodes_other_texts_to_nothing) {
  for (const Bytes text : {"Y", "YW!=", "===="}) EXPECT_EQ(from_base64(text), "") << text;
  for (const Bytes text : {"YWI=", "YWJ", " YWI"})
    EXPECT_EQ(from_unpadded_base64(text), "") << text;
}

}  // namespace
}  // namespace banyan
