#include "json/reader.h"

#include <gtest/gtest.h>

#include <cmath>

#include "json/reply.h"

namespace banyan::json {
namespace {

std::string again(Bytes text) {
  const Result<resp::Value> value = read(text);
  return value ? write(reply(*value)) : value.error().describe();
}

TEST(JsonReader, reads_what_it_writes) {
  for (const Bytes text : {R"("a\"\\\u0000b")", R"([1,-2,"x",[],null,true])", R"({"hex":"00ff80"})",
                           "\"\xc3\xbc\"", R"("<img onerror=1>")"})
    EXPECT_EQ(again(text), text);
  EXPECT_EQ(write(bytes(Bytes("\xff\x00", 2))), R"({"hex":"ff00"})");
  EXPECT_EQ(write("\xff"), R"("\ufffd")");
}

TEST(JsonReader, reads_escapes_and_blanks) {
  EXPECT_EQ(again(" [ \"\\u00fc\\ud83d\\ude00\\n\" , 1.5 ] "),
            "[\"\xc3\xbc\xf0\x9f\x98\x80\\u000a\",\"1.5\"]");
  const resp::Value object = *read(R"({"key":"a","n":7})");
  EXPECT_EQ(object.items.at(3).integer, 7);
}

TEST(JsonReader, refuses_what_is_none) {
  for (const Bytes text : {"", "{", "[1", "[1,]", "{\"a\"}", "{\"a\":}", "\"a", "\"\\x\"",
                           "\"\\ud800\"", "\"\\u12\"", "1 2", "nul", "[[[[[[[[[[1]]]]]]]]]]",
                           R"({"hex":"abc"})", R"({"hex":"zz"})", "\"\n\"", "{1:2}"})
    EXPECT_FALSE(read(text).has_value()) << text;
}

TEST(JsonReader, keeps_integers_of_64_bits_exact) {
  EXPECT_EQ(read("9223372036854775807")->integer, INT64_MAX);
  EXPECT_EQ(read("-9223372036854775808")->integer, INT64_MIN);
  EXPECT_EQ(read("0")->kind, resp::Value::Kind::integer);
  for (const Bytes text : {"9223372036854775808", "-9223372036854775809", "1.0", "1e2", "-0"})
    EXPECT_EQ(read(text)->kind, resp::Value::Kind::real) << text;
  EXPECT_TRUE(std::signbit(read("-0")->real));
}

TEST(JsonReader, keeps_the_order_of_members_and_finds_the_first_of_a_name) {
  const resp::Value object = *read(R"({"z":1,"a":2,"z":3})");
  EXPECT_EQ(write(reply(object)), R"(["z",1,"a",2,"z",3])");
  EXPECT_EQ(member(object, "z").integer, 1);
  EXPECT_TRUE(member(member(object, "none"), "z").is_null());
}

TEST(JsonReader, decodes_hex_only_if_it_is_the_only_member) {
  EXPECT_EQ(read(R"({"hex":"41fF"})")->text, "A\xff");
  EXPECT_EQ(read("\"\xfe:\x80\xc3\xa4\\u00e4\"")->text, "\xfe:\x80\xc3\xa4\xc3\xa4") << "raw bytes";
  EXPECT_EQ(read(R"({"hex":"41","more":1})")->kind, resp::Value::Kind::map);
  for (const Bytes text : {R"({"hex":"-1"})", R"({"hex":"+1"})", R"({"hex":"1 "})"})
    EXPECT_FALSE(read(text).has_value()) << text;
}

TEST(JsonReader, limits_the_depth) {
  const auto nested = [](std::size_t depth, const char* inside) {
    return std::string(depth, '[') + inside + std::string(depth, ']');
  };
  EXPECT_TRUE(read(nested(kDepthMax, "1")));
  EXPECT_TRUE(read(nested(kDepthMax, "{}")));
  EXPECT_FALSE(read(nested(kDepthMax + 1, "1")));
  EXPECT_EQ(again(nested(100'000, "")),
            "invalid JSON at byte 10: values are nested more than 8 levels deep");
}

TEST(JsonReader, names_the_cause_and_the_position_of_an_error) {
  EXPECT_EQ(again("[1 2]"), "invalid JSON at byte 4: unexpected number literal; expected ']'");
  EXPECT_EQ(again("\"secret"), "invalid JSON at byte 8: invalid string: missing closing quote");
  EXPECT_EQ(again("\"\xff"), "invalid JSON at byte 2: invalid string: ill-formed UTF-8 byte");
  EXPECT_EQ(again("1e999"), "invalid JSON at byte 5: the number is too large");
  EXPECT_EQ(again(R"([{"hex":"0"}])"),
            "invalid JSON at byte 12: 'hex' must have two hexadecimal digits for each byte");
}

TEST(JsonReader, does_not_take_a_zero_byte_for_the_end) {
  EXPECT_EQ(again(Bytes("{}\0x", 4)), "invalid JSON at byte 3: unexpected zero byte");
  EXPECT_FALSE(read(Bytes("1\0", 2)));
  EXPECT_FALSE(read(Bytes("\0", 1)));
}

}  // namespace
}  // namespace banyan::json
