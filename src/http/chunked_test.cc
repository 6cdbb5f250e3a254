#include "http/chunked.h"

#include <gtest/gtest.h>

namespace banyan::http {
namespace {

std::optional<Status> error_in_chunks(const std::string& input) {
  ChunkedBody chunks(10);
  chunks.feed(input);
  return chunks.error();
}

TEST(ChunkedBody, is_the_same_wherever_it_is_cut) {
  constexpr Bytes kInput = "3;a=b\r\nx\r\n\r\n0A\r\n0123456789\r\n0\r\nSum: 1\r\n\r\nGET";
  for (std::size_t cut = 0; cut < kInput.size() - 3; ++cut) {
    ChunkedBody chunks(13);
    EXPECT_EQ(chunks.feed(kInput.substr(0, cut)), cut);
    EXPECT_FALSE(chunks.is_complete());
    EXPECT_EQ(cut + chunks.feed(kInput.substr(cut)), kInput.size() - 3);
    EXPECT_TRUE(chunks.is_complete());
    EXPECT_EQ(chunks.body(), "x\r\n0123456789");
  }
}

TEST(ChunkedBody, refuses_a_body_above_the_limit_before_it_arrives) {
  EXPECT_EQ(error_in_chunks("5\r\n12345\r\n5\r\n"), std::nullopt);
  EXPECT_EQ(error_in_chunks("5\r\n12345\r\n6\r\n"), Status::content_too_large);
  EXPECT_EQ(error_in_chunks("1\r\nx\r\nffffffffffffffff\r\n"), Status::content_too_large);
  EXPECT_EQ(error_in_chunks("10000000000000000\r\n"), Status::content_too_large);
}

TEST(ChunkedBody, refuses_malformed_chunks) {
  for (const char* input : {"\r\n", "x\r\n", "-1\r\n", "0x1\r\n", "1\n", "1\r\nab\r\n", "1 2\r\n"})
    EXPECT_EQ(error_in_chunks(input), Status::bad_request) << input;
  EXPECT_EQ(error_in_chunks(std::string(kHeadBytesMax + 1, '0')), Status::bad_request);
  const std::string trailer = "A: " + std::string(kHeadBytesMax / 2, 'a') + "\r\n";
  EXPECT_EQ(error_in_chunks("0\r\n" + trailer + trailer), Status::headers_too_large);
}

}  // namespace
}  // namespace banyan::http
