#include "data/vector_sets/filter.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace banyan::vector_sets {
namespace {

bool passes(Bytes expression, Bytes attributes) {
  documents::Parser parser({1, 2});
  return Filter::compile(expression)->matches(attributes, parser);
}

TEST(Filter, reads_the_attributes_only_up_to_the_member) {
  for (const Bytes attributes :
       {R"({"a":1,"b":NaN})", R"( { "a" : 1 )", R"({"a":1,})", R"({"a":1}{)", R"({"a":1,"a":2})",
        R"({"b":[NaN,"]"],"c":{"a":-Infinity},"a":1})", R"({"b":"\q\"","c":01.e,"a":+1})",
        "{\"b\":\"\xff\n\",\"a\":true}"})
    EXPECT_TRUE(passes(".a == 1", attributes)) << attributes;
  for (const Bytes attributes :
       {R"({"b":NaN,"a":1})", R"({"a":NaN})", R"({"a":1-})", R"({"a":truer})", R"({"a":{}})",
        R"({"a":[1,]})", R"({"a":[1 2]})", R"({"a":"x)", R"({"b":"\)", R"({"b":[)", R"([{"a":1}])",
        R"({"b":{"a":1}})", R"({"a":)", "{"})
    EXPECT_FALSE(passes(".a == 1 or 1", attributes)) << attributes;
  EXPECT_FALSE(passes(".a or 1", R"({"a":)" + std::string(100'000, '[')));
  EXPECT_TRUE(passes(".a > 1e300", R"({"a":1e999})"));
  EXPECT_TRUE(passes(".a == 'é\n'", R"({"a":"\u00e9\n"})"));
  EXPECT_TRUE(passes(".a == 'q\t'", R"({"a":"\q\t"})"));
}

TEST(Filter, a_list_has_a_value_exactly_if_one_of_its_items_is_equal) {
  const std::string values[] = {"null", "0", "-0", "3", "'3'", "'3.0'", "'x'", "'y'", "''"};
  std::vector<std::string> wanted(std::begin(values), std::end(values));
  wanted.insert(wanted.end(), {"(0 / 0)", "[3]"});
  for (const std::string& value : wanted)
    for (const std::string& first : values)
      for (const std::string& second : values)
        EXPECT_EQ(passes(fmt::format("{} in [{}, {}]", value, first, second), "{}"),
                  passes(fmt::format("{0} == {1} or {0} == {2}", value, first, second), "{}"))
            << value << " " << first << " " << second;
}

}  // namespace
}  // namespace banyan::vector_sets
