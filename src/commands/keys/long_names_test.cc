// A write that logs each of many elements does not repeat a long key or name for each of them.
#include <gtest/gtest.h>

#include "commands/harness.h"
#include "commands/keys/families.h"
#include "resp/request_writer.h"

namespace banyan::keys {
namespace {

using Words = std::vector<std::string>;

constexpr std::size_t kElements = 3000;

// Returns the words, then `before`, a number and `after` for each element, and then `last`.
Words with_elements(Words words, const std::string& before, const std::string& after,
                    const Words& last = {}) {
  for (std::size_t i = 1; i <= kElements; ++i) words.push_back(before + std::to_string(i) + after);
  words.insert(words.end(), last.begin(), last.end());
  return words;
}

struct LongNames : testing::Test, commands::SiteRules {
  LongNames() { replica.session.kind = commands::SessionKind::primary; }

  Result<> run(commands::Call&, std::size_t) const override { return {}; }
  void before_expiry(commands::Context&, unsigned, const store::Entry&,
                     std::optional<Bytes>) const override {}

  // Runs the write on the primary and its log on the replica, and returns the size of that log.
  std::size_t write(const Words& texts) {
    std::vector<Bytes> words(texts.begin(), texts.end());
    EXPECT_NE(primary.run(words)[0], '-') << texts[0];
    logged_commands = primary.context.effects.count();
    std::string log = primary.logged();
    if (log == "verbatim") resp::append_command(log.erase(), words);
    resp::RequestParser parser;
    for (Bytes rest = log; !rest.empty(); rest.remove_prefix(parser.consumed())) {
      words.clear();
      CHECK(parser.parse(rest, {}, words) == resp::RequestParser::Outcome::command);
      EXPECT_NE(replica.run(words)[0], '-') << words[0];
    }
    return log.size();
  }
  void expect_same(const Words& question) {
    const std::vector<Bytes> asked(question.begin(), question.end());
    EXPECT_TRUE(primary.run(asked) == replica.run(asked));
  }
  void expect_short_log(const Words& words, const Words& question) {
    EXPECT_LT(write(words), 40 * kElements + 2 * name.size()) << words[0];
    SCOPED_TRACE(words[0]);
    expect_same(question);
  }

  unsigned logged_commands = 0;  // by the last write, in place of itself
  const std::string name = std::string(100'000, 'n');
  commands::Harness primary{data_families()}, replica{data_families()};
};

TEST_F(LongNames, spop_and_sort) {
  write(with_elements({"SADD", name}, "m", ""));
  expect_short_log({"SPOP", name, std::to_string(kElements - 1)}, {"SMEMBERS", name});
  write(with_elements({"RPUSH", "list"}, "0x", ""));
  expect_short_log({"SORT", "list", "STORE", name}, {"LRANGE", name, "0", "-1"});
  EXPECT_GT(logged_commands, 1U) << "the result is logged, and not the command";
}

TEST_F(LongNames, zadd_with_a_condition_on_an_active_site) {
  primary.context.site = this;
  Words words{"ZADD", name, "NX"};
  for (std::size_t i = 0; i < kElements; ++i)
    words.insert(words.end(), {std::to_string(i), std::to_string(i / 2)});
  expect_short_log(words, {"ZRANGE", name, "0", "-1", "WITHSCORES"});
}

TEST_F(LongNames, fields_with_an_expiry) {
  const std::string all = std::to_string(kElements);
  Words setting{"HSETEX", name, "KEEPTTL", "FIELDS", all};
  for (const std::string& field : with_elements({}, "f", ""))
    setting.insert(setting.end(), {field, "v"});
  write({"HSET", name, "stays", "v"});
  write(setting);
  write(with_elements({"HPEXPIRE", name, "10", "FIELDS", all}, "f", ""));
  expect_short_log(setting, with_elements({"HPEXPIRETIME", name, "FIELDS", all}, "f", ""));
  primary.advance(11);
  expect_short_log(with_elements({"HMGET", name}, "f", ""), {"HGETALL", name});
}

TEST_F(LongNames, consumer_groups) {
  const std::string all = std::to_string(kElements);
  const Words pending{"XPENDING", "s", name, "-", "+", all};
  for (const std::string& id : with_elements({}, "", "-1")) write({"XADD", "s", id, "f", "v"});
  write({"XGROUP", "CREATE", "s", name, "0"});
  for (const char* consumer : {"a", "b"}) write({"XGROUP", "CREATECONSUMER", "s", name, consumer});
  expect_short_log({"XREADGROUP", "GROUP", name, "a", "STREAMS", "s", ">"}, pending);
  write({"XCLAIM", "s", name, "a", "0", "7-1", "RETRYCOUNT", "9"});
  write({"XDEL", "s", "1-1"});
  EXPECT_LT(write(with_elements({"XCLAIM", "s", name, "b", "0"}, "", "-1")), 6 * name.size());
  expect_same(pending);
  expect_short_log(with_elements({"XCLAIM", "s", name, "a", "0"}, "", "-1", {"RETRYCOUNT", "4"}),
                   pending);
  expect_short_log({"XAUTOCLAIM", "s", name, "b", "0", "0", "COUNT", all}, pending);
  expect_short_log(with_elements({"XNACK", "s", name, "FAIL", "IDS", all}, "", "-1"), pending);
  write(with_elements({"XDEL", "s"}, "", "-1"));
  expect_short_log({"XAUTOCLAIM", "s", name, "b", "0", "0", "COUNT", all}, pending);
}

TEST_F(LongNames, an_active_site_claims_one_entry_in_each_command) {
  primary.context.site = this;
  for (const char* id : {"1-1", "2-1", "3-1"}) write({"XADD", "s", id, "f", "v"});
  write({"XGROUP", "CREATE", "s", name, "0"});
  write({"XGROUP", "CREATECONSUMER", "s", name, "a"});
  write({"XCLAIM", "s", name, "a", "0", "1-1", "2-1", "3-1", "FORCE"});
  EXPECT_EQ(primary.context.effects.count(), 3U);
}

}  // namespace
}  // namespace banyan::keys
