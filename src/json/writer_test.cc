#include "json/writer.h"

#include <gtest/gtest.h>

#include <limits>

#include "json/reply.h"

namespace banyan::json {
namespace {

std::string write_in(Layout layout, const Item& item) {
  std::string text;
  Writer(text, layout).value(item);
  return text;
}

TEST(JsonWriter, writes_members_in_the_order_of_the_calls) {
  const std::vector<std::string> words = {"a", "\xff"};
  EXPECT_EQ(write_object({{"z", nullptr},
                          {"a", array({true, 1, "x", object({})})},
                          {"texts", words},
                          {"bytes", list_of_bytes(words)},
                          {"some", std::optional(7)},
                          {"none", std::optional<int>()}}),
            R"({"z":null,"a":[true,1,"x",{}],"texts":["a","\ufffd"],)"
            R"("bytes":["a",{"hex":"ff"}],"some":7,"none":null})");
}

TEST(JsonWriter, appends_to_what_the_string_has) {
  std::string text = "data: ";
  append(text, array({}));
  EXPECT_EQ(text, "data: []");
}

TEST(JsonWriter, keeps_integers_of_64_bits_exact) {
  EXPECT_EQ(write(array({INT64_MIN, INT64_MAX, UINT64_MAX, 0})),
            "[-9223372036854775808,9223372036854775807,18446744073709551615,0]");
}

TEST(JsonWriter, writes_reals_in_their_shortest_form) {
  using Limits = std::numeric_limits<double>;
  EXPECT_EQ(write(array({0.1, 1.0, 0.00001, 1e17, Limits::lowest()})),
            "[0.1,1,1e-05,1e+17,-1.7976931348623157e+308]");
  EXPECT_EQ(write(array({Limits::infinity(), -Limits::infinity(), Limits::quiet_NaN()})),
            R"(["inf","-inf","nan"])");
  const std::vector scores = {0.00001, 1e17, -Limits::infinity()};
  EXPECT_EQ(write(list(scores, [](Writer& out, double each) { out.score(each); })),
            R"([0.00001,100000000000000000,"-inf"])");
}

TEST(JsonWriter, is_valid_whatever_the_bytes) {
  EXPECT_EQ(write("a\"\\\n<é€😀>"), "\"a\\\"\\\\\\u000a<é€😀>\"");
  for (const char* wrong : {"\xff", "\x80", "\xc0\x80", "\xed\xa0\x80", "\xe0\x80\x80"})
    EXPECT_TRUE(write(wrong).starts_with("\"\\ufffd")) << wrong;
  EXPECT_EQ(write("\xe2\x82"), "\"\\ufffd\\ufffd\"");
  EXPECT_EQ(write_object({{"\"\xff", 1}}), R"({"\"\ufffd":1})");
}

TEST(JsonWriter, loses_nothing_of_bytes) {
  EXPECT_EQ(write(bytes("a\"\\\n\xc3\xa4")), "\"a\\\"\\\\\\u000a\xc3\xa4\"");
  EXPECT_EQ(write(bytes("\xc3")), "{\"hex\":\"c3\"}");
  EXPECT_EQ(write(bytes("\xed\xa0\x80")), "{\"hex\":\"eda080\"}");
}

TEST(JsonWriter, includes_fragments) {
  const Fragment pair(array({1, 2}));
  EXPECT_EQ(write(array({pair, Fragment()})), "[[1,2],null]");
  EXPECT_EQ(pair, Fragment(std::vector{1, 2}));
}

TEST(JsonWriter, has_layouts) {
  EXPECT_EQ(write_in(Layout::lines, array({array({1, 2}), 3})), "[\n[1,2],\n3\n]");
  EXPECT_EQ(write_in(Layout::lines, array({})), "[]");
  EXPECT_EQ(write_in(Layout::twemproxy, object({{"a", 1}, {"b", object({{"c", 2}, {"d", 3}})}})),
            R"({"a":1, "b": {"c":2, "d":3}})");
}

TEST(JsonWriter, streams_a_document_and_can_abandon_it) {
  std::string text;
  Writer out(text);
  out.begin_array();
  out.value(1);
  text.clear();
  out.value(2);
  out.abandon();
  EXPECT_EQ(text, ",2");
}

TEST(JsonWriter, writes_replies_of_any_depth) {
  using Kind = resp::Value::Kind;
  resp::Value value = resp::Value::of_text(Kind::error, "ERR no");
  for (int i = 0; i < 100; ++i) value = resp::Value::of_items(Kind::array, {value});
  EXPECT_EQ(write(reply(value)),
            std::string(100, '[') + R"({"error":"ERR no"})" + std::string(100, ']'));
}

TEST(JsonWriterDeathTest, refuses_wrong_nesting) {
  using Mistake = void (*)(Writer& out);
  const Mistake mistakes[] = {
      [](Writer&) {},
      [](Writer& out) { out.begin_array(); },
      [](Writer& out) { out.end_array(); },
      [](Writer& out) { out.member("outside of an object", 1); },
      [](Writer& out) { out.object({{"without a value", [](Writer&) {}}}); },
      [](Writer& out) {
        out.value(1);
        out.value(2);
      },
      [](Writer& out) {
        out.begin_array();
        out.end_object();
      },
      [](Writer& out) {
        out.begin_object();
        out.value("without a name");
        out.end_object();
      },
  };
  for (const Mistake mistake : mistakes) EXPECT_DEATH(write(mistake), "writer.cc");
}

}  // namespace
}  // namespace banyan::json
