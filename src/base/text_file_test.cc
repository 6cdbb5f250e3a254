#include "base/text_file.h"

#include <gtest/gtest.h>

namespace banyan {
namespace {

std::string utf16(Bytes ascii, bool is_little, Bytes mark) {
  std::string text(mark);
  for (const char c : ascii) text += is_little ? std::string{c, '\0'} : std::string{'\0', c};
  return text;
}

TEST(PlainTextTest, utf8_and_utf16_with_a_mark_are_read) {
  EXPECT_EQ(plain_text("\xef\xbb\xbfport 1\n").value(), "port 1\n");
  EXPECT_EQ(plain_text("\xef\xbb\xbf\xef\xbb\xbfport 1\n").value(), "port 1\n");
  EXPECT_EQ(plain_text(Bytes("\xef\xbb\0\xbfport 1\n", 11)).value(), "port 1\n");
  EXPECT_EQ(plain_text("port 1\r\r\ndir /\r").value(), "port 1\ndir /");
  EXPECT_EQ(plain_text(utf16("port 1\r\n", true, "\xff\xfe")).value(), "port 1\n");
  EXPECT_EQ(plain_text(utf16("port 1\n", false, "\xfe\xff")).value(), "port 1\n");
  const Bytes accent_and_smiley("\xff\xfe\xe9\0\x3d\xd8\0\xde", 8);
  EXPECT_EQ(plain_text(accent_and_smiley).value(), "\u00e9\U0001f600");
}

TEST(PlainTextTest, other_wide_encodings_are_refused_by_name) {
  const auto refusal = [](Bytes bytes) { return plain_text(bytes).error().describe(); };
  EXPECT_TRUE(refusal(Bytes("\xff\xfe\0\0p\0\0\0", 8)).contains("UTF-32"));
  for (const bool is_little : {true, false})
    EXPECT_TRUE(refusal(utf16("port 1\n", is_little, "")).contains("without a byte order mark"));
  const Bytes half_a_pair("\xff\xfep\0\x3d\xd8p\0", 8);
  EXPECT_TRUE(refusal(half_a_pair).contains("not valid UTF-16 at byte 4"));
}

TEST(PlainTextTest, lines_end_as_the_file_ends_them) {
  EXPECT_EQ(plain_text("a\r\nb\r\n").value(), "a\nb\n");
  EXPECT_EQ(plain_text("# a\rport 1\r").value(), "# a\nport 1\n");
  EXPECT_EQ(plain_text("port\r1\ntimeout 2\n").value(), "port\r1\ntimeout 2\n");
  EXPECT_EQ(plain_text("").value(), "");
  EXPECT_EQ(plain_text(Bytes("port 1\0\0\r", 9)).value(), "port 1\n");
}

}  // namespace
}  // namespace banyan
