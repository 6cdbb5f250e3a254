// What a write with many matches logs, and when it is refused for its size.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include "commands/harness.h"
#include "commands/keys/families.h"
#include "resp/by_server.h"
#include "resp/request_writer.h"

namespace banyan::json_commands {
namespace {

using Words = std::vector<std::string>;

std::string array_of(Bytes element, std::size_t count) {
  std::string text;
  for (std::size_t i = 0; i < count; ++i) text.append(i == 0 ? "[" : ",").append(element);
  return text + ']';
}

std::string string_of(std::size_t size) { return '"' + std::string(size, 's') + '"'; }

struct JsonChange : testing::Test, commands::SiteRules {
  Result<> run(commands::Call&, std::size_t) const override { return {}; }
  void before_expiry(commands::Context&, unsigned, const store::Entry&,
                     std::optional<Bytes>) const override {}

  std::string ask(const Words& words) {
    return primary.run(std::vector<Bytes>(words.begin(), words.end()));
  }
  // Runs the write on the primary and its log on the replica, and returns that log.
  std::string write(const Words& words) {
    const std::string reply = ask(words);
    EXPECT_NE(reply[0], '-') << reply;
    std::vector<Bytes> logged(words.begin(), words.end());
    std::string log = primary.logged();
    if (log == "verbatim") resp::append_command(log.erase(), logged);
    resp::RequestParser parser;
    for (Bytes rest = log; !rest.empty(); rest.remove_prefix(parser.consumed())) {
      logged.clear();
      CHECK(parser.parse(rest, {}, logged) == resp::RequestParser::Outcome::command);
      EXPECT_NE(replica.run(logged)[0], '-') << logged[0];
    }
    return log;
  }
  void expect_same(const std::string& key) {
    const std::array<Bytes, 2> dump{"DUMP", key};
    EXPECT_TRUE(primary.run(dump) == replica.run(dump));
  }

  commands::Harness primary{keys::data_families()}, replica{keys::data_families()};
};

// The JSON module of a replica may be unable to parse these paths.
TEST_F(JsonChange, no_expression_gets_into_the_log) {
  const std::string path = "$[?!(@.length() in [5])]";
  const Words writes[] = {{"JSON.SET", "k", path, "1"},
                          {"JSON.MSET", "k", path, "1"},
                          {"JSON.MERGE", "k", path, "1"},
                          {"JSON.DEL", "k", path},
                          {"JSON.CLEAR", "k", path},
                          {"JSON.TOGGLE", "k", path},
                          {"JSON.NUMINCRBY", "k", path, "1"},
                          {"JSON.STRAPPEND", "k", path, "\"x\""},
                          {"JSON.ARRAPPEND", "k", path, "1"},
                          {"JSON.ARRPOP", "k", path},
                          {"JSON.ARRTRIM", "k", path, "0", "0"},
                          {"JSON.SET", "k", "($[0])", "2"}};
  for (const Words& words : writes) {
    write({"JSON.SET", "k", "$", R"([1,true,"s",[1,2],"fifth"])"});
    EXPECT_FALSE(write(words).contains('(')) << words[0];
    expect_same("k");
  }
  EXPECT_EQ(ask({"JSON.SET", "k", "($)", "1"})[0], '-');
}

TEST_F(JsonChange, every_write_logs_in_proportion_to_the_value_that_it_changes) {
  const std::string key(1000, 'k'), name(300, 'n'), path = "$." + name + "[*]";
  const std::pair<Bytes, Words> writes[] = {{"1", {"JSON.NUMINCRBY", key, path, "0.1"}},
                                            {"3", {"JSON.NUMMULTBY", key, path, "7"}},
                                            {"3", {"JSON.NUMPOWBY", key, path, "2"}},
                                            {"true", {"JSON.TOGGLE", key, path}},
                                            {R"("a")", {"JSON.STRAPPEND", key, path, R"("b")"}},
                                            {"[1]", {"JSON.ARRAPPEND", key, path, "2"}},
                                            {"[1]", {"JSON.ARRINSERT", key, path, "0", "2"}},
                                            {"[1,2]", {"JSON.ARRPOP", key, path}},
                                            {"[1,2]", {"JSON.ARRTRIM", key, path, "1", "1"}},
                                            {"[1]", {"JSON.CLEAR", key, path}},
                                            {"1", {"JSON.DEL", key, path}},
                                            {R"({"a":1,"b":2})", {"JSON.FORGET", key, path + ".a"}},
                                            {"1", {"JSON.SET", key, path, "2"}},
                                            {"1", {"JSON.MSET", key, path, "2", key, path, "3"}},
                                            {"{}", {"JSON.MERGE", key, path, R"({"a":1,"b":2})"}}};
  for (const auto& [element, words] : writes) {
    SCOPED_TRACE(words[0]);
    write({"JSON.SET", key, "$",
           fmt::format(R"({{"{}":{},"other":{}}})", name, array_of(element, 1000),
                       string_of(200'000))});
    const std::string log = write(words);
    EXPECT_EQ(primary.context.effects.count(), 1U);
    EXPECT_LT(log.size(), ask({"JSON.GET", key, "." + name}).size() + 1400);
    expect_same(key);
  }
}

TEST_F(JsonChange, a_few_edits_are_logged_as_they_are) {
  write({"JSON.SET", "k", "$", "[1,2]"});
  EXPECT_EQ(write({"JSON.NUMINCRBY", "k", "$.*", "1"}),
            resp::encode_command({"JSON.SET", "k", "$[0]", "2"}) +
                resp::encode_command({"JSON.SET", "k", "$[1]", "3"}));
}

TEST_F(JsonChange, edits_that_are_shorter_than_their_scope_are_logged_as_they_are) {
  write({"JSON.SET", "k", "$", array_of(R"({"n":1,"s":)" + string_of(100) + '}', 1000)});
  write({"JSON.NUMINCRBY", "k", "$..n", "1"});
  EXPECT_EQ(primary.context.effects.count(), 1000U);
  expect_same("k");
}

TEST_F(JsonChange, a_logged_root_keeps_its_expiry) {
  write({"JSON.SET", "k", "$", array_of("1", 1000)});
  write({"PEXPIREAT", "k", "4000000000000"});
  EXPECT_EQ(write({"JSON.NUMINCRBY", "k", "$.*", "1"}),
            resp::encode_command({"JSON.SET", "k", "$", array_of("2", 1000)}) +
                resp::encode_command({"PEXPIREAT", "k", "4000000000000"}));
}

TEST_F(JsonChange, the_scope_contains_the_edits_that_follow_the_last_logged_one) {
  write({"JSON.SET", "k", "$", fmt::format(R"({{"a":{{"b":{},"c":[1]}}}})", array_of("1", 1000))});
  write({"JSON.NUMINCRBY", "k", "$..*", "1"});
  expect_same("k");
  write({"JSON.DEL", "k", "$.a.b" + array_of("0", 900)});
  EXPECT_EQ(primary.context.effects.count(), 1U);
  expect_same("k");
}

TEST_F(JsonChange, a_patch_with_many_members_does_not_repeat_a_long_key) {
  const std::string key(10'000, 'k');
  std::string patch;
  for (int i = 0; i < 1000; ++i) patch += fmt::format(R"({}"m{}":1)", i == 0 ? '{' : ',', i);
  write({"JSON.SET", key, "$", "{}"});
  EXPECT_LT(write({"JSON.MERGE", key, "$", patch + '}'}).size(), key.size() + patch.size() + 100);
  expect_same(key);
}

TEST_F(JsonChange, mset_logs_each_document_at_most_once) {
  Words words{"JSON.MSET"};
  for (const char* key : {"a", "b"}) write({"JSON.SET", key, "$", array_of("1", 1000)});
  write({"JSON.SET", "c", "$", "[1]"});
  write({"JSON.SET", "gone", "$", "1"});
  write({"PEXPIRE", "gone", "1"});
  primary.advance(2);
  for (int i = 0; i < 50; ++i)
    words.insert(words.end(), {i % 2 == 0 ? "a" : "b", "$.*", std::to_string(i)});
  words.insert(words.begin() + 4, {"c", "$[0]", "2", "gone", "$", "3"});
  EXPECT_EQ(write(words), resp::encode_command({resp::by_server("DEL"), "gone"}) +
                              resp::encode_command({"JSON.SET", "a", "$", array_of("48", 1000)}) +
                              resp::encode_command({"JSON.SET", "c", "$[0]", "2"}) +
                              resp::encode_command({"JSON.SET", "gone", "$", "3"}) +
                              resp::encode_command({"JSON.SET", "b", "$", array_of("49", 1000)}));
}

TEST_F(JsonChange, valkey_gets_the_root_if_it_cannot_address_the_scope) {
  primary.context.rdb_format = config::RdbFormat::valkey;
  write({"JSON.SET", "k", "$", R"({"\n":)" + array_of("1", 1000) + '}'});
  EXPECT_EQ(write({"JSON.NUMINCRBY", "k", "$.*.*", "1"}),
            resp::encode_command({"JSON.SET", "k", "$", R"({"\n":)" + array_of("2", 1000) + '}'}));
}

TEST_F(JsonChange, an_active_site_logs_every_edit_or_refuses_the_write) {
  primary.context.site = this;
  const std::string key(10'000, 'k'), text = array_of("[1]", 1000);
  write({"JSON.SET", key, "$", text});
  for (const Words& words : {Words{"JSON.NUMINCRBY", key, "$.*.*", "1"},
                             {"JSON.ARRPOP", key, "$.*"},
                             {"JSON.DEL", key, "$.*.*"},
                             {"JSON.CLEAR", key, "$.*"},
                             {"JSON.SET", key, "$.*", "1"},
                             {"JSON.MSET", key, "$[:500]", "1", key, "$[500:]", "1"},
                             {"JSON.MERGE", key, "$[:300]", R"({"a":1,"b":2,"c":3})"}})
    EXPECT_TRUE(ask(words).contains("changes too many")) << words[0];
  expect_same(key);
  write({"JSON.NUMINCRBY", key, "$[:500].*", "1"});
  EXPECT_EQ(primary.context.effects.count(), 500U);
}

TEST_F(JsonChange, matches_and_copies_may_take_a_quarter_of_maxmemory) {
  primary.context.memory_limit = std::size_t{160} << 20;
  write({"JSON.SET", "k", "$", array_of("[1]", 1000)});
  write({"JSON.SET", "s", "$", array_of(R"("")", 1000)});
  const std::string text = string_of(50'000);
  for (const Words& words : {Words{"JSON.SET", "k", "$.*", text},
                             {"JSON.MERGE", "k", "$.*", text},
                             {"JSON.ARRAPPEND", "k", "$.*", text},
                             {"JSON.STRAPPEND", "s", "$.*", text},
                             {"JSON.MSET", "k", "$[:500]", text, "s", "$[:500]", text}})
    EXPECT_TRUE(ask(words).starts_with("-OOM the copies")) << words[0];
  Words words{"JSON.MSET"};
  for (int i = 0; i < 1700; ++i) words.insert(words.end(), {"k", "$.*", "1"});
  EXPECT_TRUE(ask(words).starts_with("-OOM the matches"));
  expect_same("k");
  expect_same("s");
}

}  // namespace
}  // namespace banyan::json_commands
