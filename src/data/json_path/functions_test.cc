// The expressions that Redis 8.10 has added, in projections and in filters.
#include <gtest/gtest.h>

#include "data/documents/parser.h"
#include "data/documents/text.h"
#include "data/json_path/selector.h"

namespace banyan::json_path {
namespace {

constexpr Bytes kStock = R"({"a":7,"b":2,"r":-2.5,"s":"é\n","l":[2,4,4,4,5,5,7,9],"e":[],
    "o":{"x":1,"y":[2]},"o~":"tilde","-$":{"a":"minus"},"a+1":"plus","most":18446744073709551615,
    "items":[{"n":1,"s":"pen","t":["x","y"],"in":[0]},{"n":2.0,"s":"open","t":[],"on":false},
    {"n":3,"s":"","t":["y","z"],"size":3}]})";

std::string results(Bytes text, Bytes json = kStock) {
  const documents::Document document = *documents::Parser({1, 2}).parse(json);
  const Result<Path> path = parse_path(text, Projections::accepted);
  if (!path) return path.error().describe();
  const Result<Term> term = Selector(document.root()).evaluate(*path);
  if (!term) return term.error().describe();
  std::string all;
  for (const Match& match : term->values) all += (all.empty() ? "" : " ") + json_of(match.value);
  return all;
}

void expect_results(std::initializer_list<std::pair<Bytes, Bytes>> cases) {
  for (const auto& [path, expected] : cases) EXPECT_EQ(results(path), expected) << path;
}

std::string copies(Bytes text, std::size_t times) {
  std::string all;
  while (times-- > 0) all += text;
  return all;
}

TEST(JsonExpression, arithmetic_keeps_integers_where_it_can) {
  expect_results({{"$.a + $.b * 3", "13"},
                  {"($.a + $.b) * 3", "27"},
                  {"$.a - 2-1", "4"},
                  {"$.a / $.b", "3.5"},
                  {"$.b / 2", "1.0"},
                  {"$.a % -4", "3"},
                  {"$.r % 2", "-0.5"},
                  {"- $.a", "-7"},
                  {"-$.a + 1", "-6"},
                  {"+($.r)", "-2.5"},
                  {"a + 1", "8"},
                  {"$.most - 1", "18446744073709551614"},
                  {"$.most * $.most", "3.402823669209385e38"},
                  {"$.a / 0", ""},
                  {"$.a % 0", ""},
                  {"$.s + 1", ""},
                  {"$.l[*] + 1", ""},
                  {"$.a * 1e308", ""},
                  {"(-9223372036854775808 % -1)", "0"}});
}

TEST(JsonExpression, a_function_is_also_a_method_of_its_first_argument) {
  expect_results({{"length($.l)", "8"},
                  {"$.s.length()", "2"},
                  {"$.length()", "12"},
                  {"$.a.length()", ""},
                  {"count($..n)", "3"},
                  {"count($.none)", "0"},
                  {"value($.o.y)", "[2]"},
                  {"value($..n)", ""},
                  {"$.r.abs().ceiling()", "3"},
                  {"floor($.r)", "-3"},
                  {"floor(1e30)", ""},
                  {"$.l.sum()", "40.0"},
                  {"$.l.avg()", "5.0"},
                  {"$.l.stddev()", "2.0"},
                  {"$..n.min()", "1.0"},
                  {"max($.l)", "9.0"},
                  {"$.e.sum()", ""},
                  {"$.items.sum()", ""},
                  {"$.l.first()", "2"},
                  {"$..n.last()", "3"},
                  {"$.l.index($.b - 4)", "7"},
                  {"$.l.index(8)", ""},
                  {"concat($.s, '!')", R"("é\n!")"},
                  {"concat($.s, 1)", ""},
                  {"$.o.keys()", R"("x" "y")"},
                  {"$['o']~", R"("x" "y")"},
                  {"$.l.keys()", ""},
                  {"$.o.keys().length()", "2"},
                  {"$.o.y.append({'k':[null]})", R"(2 {"k":[null]})"},
                  {"$.a.append($.o.keys())", R"(7 ["x","y"])"},
                  {"$.l.append($.none)", ""},
                  {"match('pen', 'p|pen')", "true"},
                  {"match('open', 'pen')", "false"}});
}

TEST(JsonExpression, filters_negate_calculate_and_test_sets) {
  const std::pair<std::string, Bytes> cases[] = {{"!@.on", "1 3"},
                                                 {"!!@.on", "2.0"},
                                                 {"!(@.n<2 || @.n>2)", "2.0"},
                                                 {"!@.n==1 && @.n<3", "2.0"},
                                                 {"!(@.n!=1)", "1"},
                                                 {"(@.n + 1) * 2 == 6", "2.0"},
                                                 {"((@.n)) > $.b", "3"},
                                                 {"-@.n < -2", "3"},
                                                 {"@.n in [2,3]", "2.0 3"},
                                                 {"@.n nin $.l", "1 3"},
                                                 {"@.n nin 1", "1 2.0 3"},
                                                 {"'z' in @.t", "3"},
                                                 {"@.t == ['x','y']", "1"},
                                                 {"@.t subsetof ['y','z']", "2.0 3"},
                                                 {"@.t anyof ['y']", "1 3"},
                                                 {"@.t noneof ['x']", "2.0 3"},
                                                 {"@.s sizeof 4", "2.0"},
                                                 {"@.t size 2", "1 3"},
                                                 {"@.s empty true", "3"},
                                                 {"@.t empty false", "1 3"},
                                                 {"match(@.s, 'pe.')", "1"},
                                                 {"search(@.s, 'pe.')", "1 2.0"},
                                                 {"@.s =~ concat('^', 'o')", "2.0"},
                                                 {"@.keys() anyof ['on']", "2.0"},
                                                 {"@.t.length() == 0", "2.0"},
                                                 {"value(@.on)", "2.0"}};
  for (const auto& [filter, expected] : cases)
    EXPECT_EQ(results("$.items[?" + filter + "].n"), expected) << filter;
  expect_results(
      {{"$.l[?@ % 2 == 1]", "5 5 7 9"}, {"$.l[?@*2 > 14]", "9"}, {"$.l[?@ in [2,9]]", "2 9"}});
}

TEST(JsonExpression, names_that_look_like_operators_are_still_names) {
  expect_results({{"$.o~", R"("tilde")"},
                  {"-$.a", R"("minus")"},
                  {"$.a+1", R"("plus")"},
                  {"$.items[?@size==3].n", "3"},
                  {"$.items[?@ size == 3].n", "3"},
                  {"$.items[?@in[0]].n", "1"},
                  {"$.items[?@ * == 3].n", "3"},
                  {"$.items[?false].n", "1 2.0 3"},
                  {"($..n)", "1 2.0 3"}});
}

TEST(JsonExpression, a_projection_is_refused_where_a_location_is_needed) {
  for (const Bytes text : {"$.a + 1", "length($)", "a.keys()", "($)"})
    EXPECT_FALSE(parse_path(text)) << text;
}

TEST(JsonExpression, newer_syntax_is_noticed) {
  for (const Bytes text : {"$[?!@.a]", "$[?@.a + 1]", "$[?@ in $.l]", "$[?@==[]]", "$[?(@.a)>1]",
                           "$[?@.o~=='x']", "$[?@in[1]]", "$[?@==(1)]", "($.a)"})
    EXPECT_TRUE(parse_path(text)->uses_newer_syntax) << text;
  EXPECT_FALSE(parse_path("$.a~[?((@.in) && (@.b!=-1 || @.c=~'x'))]")->uses_newer_syntax);
}

TEST(JsonExpression, mistakes_are_errors) {
  EXPECT_TRUE(results("$.l.lenght()").ends_with("there is no function 'lenght'"));
  EXPECT_TRUE(results("$.l.index()").ends_with("arguments for the function 'index'"));
  EXPECT_TRUE(results("search($.s, '(')").starts_with("invalid regular expression"));
  for (const Bytes text : {"$.a +", "concat()", "length($.l", "$.o.keys()~", "$.o.keys().x",
                           "$[?@==[1,]]", "$[?@=={1:2}]", "$[?(@>1) + 1]", "$[?!]"})
    EXPECT_TRUE(results(text).starts_with("invalid path")) << text;
}

TEST(JsonExpression, depth_and_work_are_limited) {
  EXPECT_EQ(results("$.a" + copies(" + 1", kCallsMax)), "263");
  EXPECT_TRUE(results("$.a" + copies(".abs()", 100'000)).ends_with("function calls"));
  EXPECT_TRUE(results(copies("abs(", 100'000)).ends_with("64 nested parentheses"));
  EXPECT_TRUE(results("$[?@==" + copies("[", 100'000)).ends_with("64 levels in a constant"));
  EXPECT_EQ(results("$.l[?" + copies("!", 100'001) + "@>2]"), "2");
  const std::string text = '"' + std::string(100'000, 'x') + '"';
  EXPECT_TRUE(results("concat($" + copies(",$", 1000) + ")", text).contains("too much work"));
  const std::string lists = "[[" + copies("0,", 5000) + "0],[" + copies("1,", 5000) + "1]]";
  EXPECT_TRUE(results("$[?@ anyof $[1]]", lists).contains("too much work"));
}

TEST(JsonExpression, large_values_can_be_appended) {
  const std::string name = '"' + std::string(20'000, 'n') + '"',
                    list = '[' + copies("1,", 20'000) + "1]";
  const std::string json = '{' + name + ':' + list + R"(,"b":2})";
  EXPECT_TRUE(results("$.b.append($.*)", json) == "2 [" + list + ",2]");
  EXPECT_TRUE(results("$.b.append($.keys())", json) == "2 [" + name + R"(,"b"])");
}

}  // namespace
}  // namespace banyan::json_path
