#include "data/json_path/selector.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include "data/documents/parser.h"
#include "data/documents/text.h"

namespace banyan::json_path {
namespace {

constexpr Bytes kShop =
    R"({"n":0,"l":[0,1,2,3,4],"a b":{"é":1,"q\"'":2},"limit":2,"like":"^p","items":[
    {"n":1,"s":"pen","tags":["x","y"]},{"n":2.0,"s":"Ink\n","on":true},
    {"n":3,"s":null,"tags":["x","y"]}]})";

std::string found(Bytes text, Bytes json = kShop) {
  const documents::Document document = *documents::Parser({1, 2}).parse(json);
  const Result<Path> path = parse_path(text);
  if (!path) return path.error().describe();
  Trails trails;
  const Result<Matches> matches = Selector(document.root()).locate(path->segments, trails);
  if (!matches) return matches.error().describe();
  std::string all;
  for (const Match& match : *matches) {
    EXPECT_EQ(value_at(document.root(), match.location()).data(), match.value.data());
    all += (all.empty() ? "" : " ") + json_of(match.value);
  }
  return all;
}

std::string repeated(Bytes text, std::size_t times) {
  std::string all;
  while (times-- > 0) all += text;
  return all;
}

TEST(JsonPath, segments_select_in_the_order_of_redis) {
  const std::pair<Bytes, Bytes> cases[] = {{"l[1]", "1"},
                                           {".l[-1]", "4"},
                                           {"['l'].[2]", "2"},
                                           {"$.l[5]", ""},
                                           {"$.l[-9]", "0"},
                                           {"$.l[ 3, 0,3]", "3 0 3"},
                                           {"$.l[1:3]", "1 2"},
                                           {"$.l[-2:]", "3 4"},
                                           {"$.l[::2]", "0 2 4"},
                                           {"$.l[3:99999999999999999999]", "3 4"},
                                           {"$..n", "0 1 2.0 3"},
                                           {"$['a b'].é", "1"},
                                           {R"($["a b"]['q"\''])", "2"},
                                           {"$['a b'].*", "1 2"},
                                           {"$.n.*", ""},
                                           {"$.l.0", ""}};
  for (const auto& [path, expected] : cases) EXPECT_EQ(found(path), expected) << path;
}

TEST(JsonPath, filters_test_each_item) {
  const std::pair<std::string, Bytes> cases[] = {{"@.n==2", "2.0"},
                                                 {"@.n>$.limit", "3"},
                                                 {"@.n<=2.5", "1 2.0"},
                                                 {"@.on", "2.0"},
                                                 {"@.on!=true", "1 3"},
                                                 {"@.s==null", "3"},
                                                 {"@.s<'Ink!'", "2.0"},
                                                 {"@.s>1", ""},
                                                 {"@.tags[*]=='y'", "1 3"},
                                                 {"@.tags==$.items[0].tags", "1 3"},
                                                 {"@.n==1||@.n>1&&@.on", "1 2.0"},
                                                 {"(@.n==1||@.n>1)&&@.on", "2.0"},
                                                 {R"(@.s=~'(?i)^ink\\s')", "2.0"},
                                                 {"@.s=~$.like", "1"},
                                                 {"@.tags[?@=='x']", "1 3"}};
  for (const auto& [filter, expected] : cases)
    EXPECT_EQ(found("$.items[?(" + filter + ")].n"), expected) << filter;
}

// Tests all operators on two numbers, each as a member and as a constant.
void expect_order(const std::string& a, const std::string& b, std::strong_ordering order) {
  const std::pair<std::string, bool> operators[] = {{"==", order == 0}, {"!=", order != 0},
                                                    {"<", order < 0},   {"<=", order <= 0},
                                                    {">", order > 0},   {">=", order >= 0}};
  const std::string json = fmt::format(R"([{{"a":{0},"b":{1},"x":[{0}],"y":[{1}]}}])", a, b);
  for (const auto& [token, holds] : operators)
    for (const Bytes left : {Bytes(a), Bytes("@.a")})
      for (const Bytes right : {Bytes(b), Bytes("@.b")}) {
        const std::string path = fmt::format("$[?({}{}{})]", left, token, right);
        EXPECT_EQ(found(path, json).starts_with('{'), holds) << path << " in " << json;
      }
  EXPECT_EQ(found("$[?(@.x==@.y)]", json).starts_with('{'), order == 0) << json;
}

TEST(JsonPath, numbers_are_compared_exactly) {
  // The numbers of one row are equal, and the rows ascend.
  const std::vector<std::string> rows[] = {{"-1e300"},
                                           {"-9223372036854775808", "-9223372036854775808.0"},
                                           {"-9223372036854775807"},
                                           {"-9007199254740993"},
                                           {"-9007199254740992", "-9007199254740992.0"},
                                           {"0", "-0.0"},
                                           {"0.5"},
                                           {"9007199254740992", "9.007199254740992e15"},
                                           {"9007199254740993"},
                                           {"9223372036854775807"},
                                           {"9223372036854775808", "9223372036854775808.0"},
                                           {"9223372036854775809"},
                                           {"18446744073709551614"},
                                           {"18446744073709551615"},
                                           {"18446744073709551616", "1.8446744073709552e19"}};
  for (const auto& row : rows)
    for (const auto& other : rows)
      for (const std::string& a : row)
        for (const std::string& b : other) expect_order(a, b, &row <=> &other);
}

TEST(JsonPath, a_constant_below_all_integers_equals_none_of_them) {
  constexpr Bytes kLeast = "[-9223372036854775808,-9223372036854775809]";
  EXPECT_EQ(found("$[?(@== -9223372036854775809)]", kLeast), "-9.223372036854776e18");
  EXPECT_EQ(found("$[?(-9223372036854775809<@)]", kLeast), "-9223372036854775808");
}

TEST(JsonPath, an_error_has_its_position) {
  EXPECT_TRUE(found("$.l[1").ends_with("position 5: expected ']'"));
  for (const Bytes text :
       {"", "$.", "$..", "$[]", "$['a]", "$[::0]", "$[?(@>)]", "$.a b", "$['\\n']", "\xff"})
    EXPECT_TRUE(found(text).starts_with("invalid path")) << text;
  EXPECT_TRUE(found("$[?@=~'(']").starts_with("invalid regular expression"));
}

TEST(JsonPath, ordinary_expressions_can_search_a_whole_document) {
  const std::string strings = '[' + repeated('"' + repeated("a", 180) + "\",", 2000) + "\"éx\"]";
  for (const Bytes path : {"$[?@=~'^.{0,100}$']", R"($[?@=~'\\p{L}+x'])"})
    EXPECT_EQ(found(path, strings), "\"éx\"");
  EXPECT_TRUE(
      found("$[?@=~'" + repeated("[ab]{999}c?", 9) + "']", strings).contains("too much work"));
}

TEST(JsonPath, the_memory_of_a_match_does_not_depend_on_the_length_of_its_location) {
  const std::string name = repeated("n", 500);
  const documents::Document document =
      *documents::Parser({1, 2}).parse("{\"" + name + "\":[" + repeated("0,", 999) + "0]}");
  const auto locate = [&](std::size_t bytes_max) {
    Trails trails;
    trails.set_limit(bytes_max);
    return Selector(document.root()).locate(parse_path("$.*.*")->segments, trails);
  };
  EXPECT_EQ(locate(30'000).value().size(), 1000U);
  EXPECT_TRUE(locate(20'000).error().describe().contains("too much memory"));
}

TEST(JsonPath, a_repeat_names_the_nearest_earlier_match_of_its_value) {
  const documents::Document document = *documents::Parser({1, 2}).parse("[7,7,7]");
  const auto repeats_of = [&](Bytes path) {
    return Repeats(*Selector(document.root()).select(parse_path(path)->segments));
  };
  EXPECT_FALSE(repeats_of("$.*").exist());
  const Repeats repeats = repeats_of("$[2,0,2,1,-1,0]");
  const std::optional<std::size_t> expected[] = {{}, {}, 0, {}, 2, 1};
  for (std::size_t i = 0; i < std::size(expected); ++i) EXPECT_EQ(repeats.before(i), expected[i]);
}

TEST(JsonPath, a_path_has_limits) {
  EXPECT_TRUE(found("$[?" + repeated("(", 100'000)).ends_with("64 nested parentheses"));
  EXPECT_TRUE(found("$" + repeated("[?@", 100'000)).ends_with("8 nested filters"));
  EXPECT_TRUE(found("$[" + repeated("0,", 100'000)).ends_with("65536 parts"));
  const std::string deep = repeated("[", 100) + repeated("]", 100);
  EXPECT_TRUE(found("$" + repeated("..*", 10), deep).contains("too much work"));
  EXPECT_EQ(found("$[?@=~'^(a+)+$']", "[\"" + repeated("a", 5000) + "b\"]"), "");
}

}  // namespace
}  // namespace banyan::json_path
