#include "programs/dashboard/core/json.h"

#include <gtest/gtest.h>

namespace banyan::dashboard {
namespace {

std::string again(Bytes text) {
  const Result<resp::Value> value = read_json(text);
  return value ? json_value(*value) : value.error().describe();
}

TEST(DashboardJson, reads_what_it_writes) {
  for (const Bytes text : {R"("a\"\\\u0000b")", R"([1,-2,"x",[],null,true])", R"({"hex":"00ff80"})",
                           "\"\xc3\xbc\"", R"("<img onerror=1>")"})
    EXPECT_EQ(again(text), text);
  EXPECT_EQ(json_bytes(Bytes("\xff\x00", 2)), R"({"hex":"ff00"})");
  EXPECT_EQ(json_text("\xff"), R"("\ufffd")");
}

TEST(DashboardJson, reads_escapes_and_blanks) {
  EXPECT_EQ(again(" [ \"\\u00fc\\ud83d\\ude00\\n\" , 1.5 ] "),
            "[\"\xc3\xbc\xf0\x9f\x98\x80\\u000a\",\"1.5\"]");
  const resp::Value object = *read_json(R"({"key":"a","n":7})");
  EXPECT_EQ(object.items.at(3).integer, 7);
}

TEST(DashboardJson, refuses_what_is_none) {
  for (const Bytes text : {"", "{", "[1", "[1,]", "{\"a\"}", "{\"a\":}", "\"a", "\"\\x\"",
                           "\"\\ud800\"", "\"\\u12\"", "1 2", "nul", "[[[[[[[[[[1]]]]]]]]]]",
                           R"({"hex":"abc"})", R"({"hex":"zz"})", "\"\n\"", "{1:2}"})
    EXPECT_FALSE(read_json(text).has_value()) << text;
}

}  // namespace
}  // namespace banyan::dashboard
