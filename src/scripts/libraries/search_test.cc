#include <string>

#include "scripts/libraries/scripts_for_test.h"

namespace banyan::scripts {
namespace {

struct SearchTest : ScriptsTest {
  // The result of string.`call`, or the error without its position.
  std::string result(const std::string& call) {
    const std::string text = run("local r = {string." + call + "} return unpack(r)");
    const std::string position = "test:1: ";
    return text.starts_with(position) ? text.substr(position.size()) : text;
  }
};

TEST_F(SearchTest, finds_plain_texts_and_patterns) {
  EXPECT_EQ(result("find('hello', 'l')"), "3 3");
  EXPECT_EQ(result("find('hello', 'l', -2)"), "4 4");
  EXPECT_EQ(result("find('a.b', '.', 2, true)"), "2 2");
  EXPECT_EQ(result("find('abc', '', 10)"), "4 3");
  EXPECT_EQ(result("find('a\\0b', '\\0')"), "2 2");
  EXPECT_EQ(result("find('key:12', ':(%d+)()')"), "4 6 12 7");
  EXPECT_EQ(result("find('abc', 'd') == nil"), "true");
  EXPECT_EQ(result("find(('a'):rep(200)..'b', ('a'):rep(100)..'b')"), "101 201");
}

TEST_F(SearchTest, matches_every_item_of_patterns) {
  EXPECT_EQ(result("match('  trimmed text ', '^%s*(.-)%s*$')"), "trimmed text");
  EXPECT_EQ(result("match('2026-12-21', '(%d+)-(%d+)-(%d+)')"), "2026 12 21");
  EXPECT_EQ(result("match('x]-^', '[]^-]+')"), "]-^");
  EXPECT_EQ(result("match('abc%', '[^%w]')"), "%");
  EXPECT_EQ(result("match('f(a(b)c)d)', '%b()')"), "(a(b)c)");
  EXPECT_EQ(result("match('the cat', '%f[%w]%w+$')"), "cat");
  EXPECT_EQ(result("match([[say 'no \"way\"']], '([\"\\'])(.-)%1')"), "' no \"way\"");
  EXPECT_EQ(result("match('a$b', 'a$b')"), "a$b");
  EXPECT_EQ(result("match('aXb', '%u')"), "X");
  EXPECT_EQ(result("match('colour', 'colou?r')"), "colour");
  EXPECT_EQ(result("match('ab\\0c', 'b%zc')"), std::string("b\0c", 3));
}

TEST_F(SearchTest, captures_are_put_back_when_a_choice_fails) {
  EXPECT_EQ(result("match('aab', '(a*)(a)b')"), "a a");
  EXPECT_EQ(result("match('aaab', '((a-)a)b')"), "aaa aa");
  EXPECT_EQ(result("match('xyxyz', '(x-)(y?)(.-)z')"), "  xyxy");
}

TEST_F(SearchTest, gsub_takes_texts_tables_and_functions) {
  EXPECT_EQ(result("gsub('hello world', '(%w+)', '<%1 %0>')"), "<hello hello> <world world> 2");
  EXPECT_EQ(result("gsub('abc', '%w', {a = 1, b = false})"), "1bc 3");
  EXPECT_EQ(result("gsub('abc', '()%w', function(at) return at % 2 == 0 and 'X' end)"), "aXc 3");
  EXPECT_EQ(result("gsub('abc', '', '-')"), "-a-b-c- 4");
  EXPECT_EQ(result("gsub('abc', '%w', '%%', 2)"), "%%c 2");
  EXPECT_EQ(result("gsub('aaa', '^a', 'b')"), "baa 1");
  EXPECT_EQ(result("gsub('abc', 'b*', 'x')"), "xaxxcx 4");
  EXPECT_EQ(run("local n = 0 for key, value in ('a=1, b=2'):gmatch('(%w+)=(%w+)') do n = n .. key "
                ".. value end return n"),
            "0a1b2");
}

TEST_F(SearchTest, errors_are_those_of_lua) {
  for (const auto& [call, error] :
       {std::pair("match('a', '%')", "malformed pattern (ends with '%')"),
        std::pair("match('a', '[a')", "malformed pattern (missing ']')"),
        std::pair("match('a', '[a%]')", "malformed pattern (missing ']')"),
        std::pair("match('a', '(a')", "unfinished capture"),
        std::pair("match('a', 'a)')", "invalid pattern capture"),
        std::pair("match('a', '(%1)')", "invalid capture index"),
        std::pair("match('a', '%f')", "missing '[' after '%f' in pattern"),
        std::pair("match('a', '%bx')", "unbalanced pattern"),
        std::pair("match('a', ('()'):rep(33))", "too many captures"),
        std::pair("gsub('a', 'a', '%2')", "invalid capture index"),
        std::pair("gsub('a', 'a', error)", "a"),
        std::pair("gsub('a', 'a', function() return {} end)",
                  "invalid replacement value (a table)"),
        std::pair("gsub('a', 'a')", "bad argument #3 to 'gsub' (string/function/table expected)")})
    EXPECT_EQ(result(call), error) << call;
  EXPECT_EQ(result("match('b', 'a[') == nil"), "true");  // never read so far
}

// A recursive matcher takes the thread's stack for each of them.
TEST_F(SearchTest, patterns_may_be_as_long_as_they_like) {
  EXPECT_EQ(result("find(('a'):rep(1e4), ('a?'):rep(1e4))"), "1 10000");
  EXPECT_EQ(result("match(('a'):rep(1e5), ('a-'):rep(1e5) .. '$') == ('a'):rep(1e5)"), "true");
}

TEST_F(SearchTest, searches_without_end_can_be_interrupted) {
  for (const std::string call :
       {"find(('a'):rep(40), ('a?'):rep(40) .. ('a'):rep(40))",
        "match(('a'):rep(1e5), ('.-'):rep(9) .. 'b')", "match(('('):rep(1e7), '%b()')",
        "gsub(('a'):rep(1e6), '[' .. ('b'):rep(1e6) .. ']', '')",
        "match(('a'):rep(1e6), '[' .. ('b'):rep(1e6) .. 'a]-c')",
        "match(('a'):rep(2e6), '(' .. ('a'):rep(1e6) .. ')-%1b')",
        "gmatch(('a'):rep(1e6), ('a*'):rep(100) .. 'b')()"})
    EXPECT_NE(run_interrupted("return (string." + call + ")").find("interrupted"),
              std::string::npos)
        << call;
}

TEST_F(SearchTest, encoding_without_end_can_be_interrupted) {
  for (const std::string call : {"return #cjson.encode(nested)", "return #cmsgpack.pack(wide)"})
    EXPECT_NE(run_interrupted("local nested, wide = {1}, {1} "
                              "for i = 1, 40 do nested = {nested, nested} end "
                              "for i = 1, 10 do local w = {} for j = 1, 20 do w[j] = wide end "
                              "wide = w end " +
                              call)
                  .find("interrupted"),
              std::string::npos)
        << call;
}

}  // namespace
}  // namespace banyan::scripts
