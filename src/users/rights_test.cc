#include "users/rights.h"

#include <gtest/gtest.h>

#include "base/glob.h"
#include "base/rng.h"
#include "config/words.h"
#include "users/registry_for_test.h"
#include "users/users.h"

namespace banyan::users {
namespace {

struct RightsTest : testing::Test {
  Grammar grammar{.registry = registry_for_test()};
  Rights rights{grammar};

  // Each word is a rule.
  std::string change(const std::string& rules) {
    const Result<> changed = rights.change(*config::split_words(rules), grammar);
    return changed ? "OK" : std::string(changed.error().text());
  }
  std::string commands_after(const std::string& rules) {
    EXPECT_EQ(change(rules), "OK") << rules;
    return rights.selectors().front().describe_commands();
  }
  std::string keys_after(const std::string& rules) {
    EXPECT_EQ(change(rules), "OK") << rules;
    return rights.selectors().front().describe_keys();
  }
  // "OK", or why not.
  std::string run(const std::string& command) const {
    const auto texts = *config::split_words(command);
    const std::vector<Bytes> words(texts.begin(), texts.end());
    const commands::Found found = registry_for_test().resolve(words);
    const User user("bob", rights);
    const Denial denial = user.check(found, words);
    const bool is_allowed = !denial;
    EXPECT_EQ(user.may_run(found, words, 0, false), is_allowed);
    if (found.only_key != 0 && rights.allows(found, words[found.only_key])) {
      EXPECT_TRUE(is_allowed) << "the quick check allows too much: " << command;
    }
    if (!denial) return "OK";
    if (denial.what == Denied::command) return "command";
    return (denial.what == Denied::key ? "key " : "channel ") + texts[denial.word];
  }
};

TEST_F(RightsTest, a_new_user_may_do_nothing) {
  EXPECT_EQ(rights.describe(), "off sanitize-payload resetchannels -@all");
  EXPECT_EQ(run("GET k"), "command");
  EXPECT_EQ(run("AUTH x"), "OK");
  EXPECT_FALSE(rights.is_password(""));
  grammar.all_channels = true;
  EXPECT_EQ(change("reset"), "OK");
  EXPECT_EQ(rights.describe(), "off sanitize-payload &* -@all");
}

TEST_F(RightsTest, rules_for_commands_keep_their_order) {
  EXPECT_EQ(commands_after("+@all -@hash -@slow +hget"), "+@all -@hash -@slow +hget");
  EXPECT_EQ(commands_after("-@HASH"), "+@all -@slow +hget -@hash");
  EXPECT_EQ(run("HGET k f"), "command") << "the last rule counts";
  EXPECT_EQ(commands_after("+HGET +hget"), "+@all -@slow -@hash +hget");
  EXPECT_EQ(commands_after("nocommands"), "-@all");
  EXPECT_EQ(commands_after("+config|get -config|set +config"), "-@all +config");
  EXPECT_EQ(commands_after("-config|set"), "-@all +config -config|set");
  EXPECT_EQ(commands_after("allcommands"), "+@all");
}

TEST_F(RightsTest, a_container_stands_for_its_subcommands) {
  (void)change("allkeys +config -config|set");
  EXPECT_EQ(run("CONFIG GET x"), "OK");
  EXPECT_EQ(run("CONFIG SET x y"), "command");
  (void)change("-config +config|set");
  EXPECT_EQ(run("CONFIG GET x"), "command");
  EXPECT_EQ(run("CONFIG SET x y"), "OK");
}

TEST_F(RightsTest, a_command_without_subcommands_may_be_allowed_with_one_first_argument) {
  EXPECT_EQ(commands_after("+select|0 +SELECT|0"), "-@all +select|0");
  EXPECT_EQ(run("SELECT 0"), "OK");
  EXPECT_EQ(run("SELECT 1"), "command");
  EXPECT_EQ(run("SELECT"), "command");
  EXPECT_EQ(commands_after("-select"), "-@all -select");
  EXPECT_EQ(run("SELECT 0"), "command");
  EXPECT_EQ(change("-select|0"),
            "Error in ACL SETUSER modifier '-select|0': " + std::string(kUnknownCommand));
  EXPECT_EQ(change("+config|get|port"),
            "Error in ACL SETUSER modifier '+config|get|port': "
            "Allowing first-arg of a subcommand is not supported");
}

TEST_F(RightsTest, unknown_commands_are_refused) {
  EXPECT_EQ(change("+evil"),
            "Error in ACL SETUSER modifier '+evil': " + std::string(kUnknownCommand));
}

TEST_F(RightsTest, keys_may_be_allowed_for_reading_and_writing) {
  (void)change("+@all %R~r* %W~w* ~a:*");
  EXPECT_EQ(run("GET r1"), "OK");
  EXPECT_EQ(run("GET w1"), "key w1");
  EXPECT_EQ(run("SET w1 get"), "OK") << "GET is no option here";
  EXPECT_EQ(run("SET w1 v GET"), "key w1");
  EXPECT_EQ(run("SET a:1 v GET"), "OK");
  EXPECT_EQ(run("INCR w1"), "key w1") << "it answers what is there";
  EXPECT_EQ(run("LPUSH w1 v"), "OK");
  EXPECT_EQ(run("EXISTS r1 w1"), "OK");
  EXPECT_EQ(run("EXISTS r1 x"), "key x");
  EXPECT_EQ(run("COPY r1 w1"), "OK");
  EXPECT_EQ(run("COPY w1 r1"), "key w1");
  EXPECT_EQ(run("BITFIELD r1 GET u4 0"), "OK");
  EXPECT_EQ(run("BITFIELD r1 SET u4 0 1"), "key r1");
  EXPECT_EQ(run("SORT r1 STORE w1"), "OK");
  EXPECT_EQ(run("SORT r1 STORE r2"), "key r2");
  EXPECT_EQ(keys_after("resetkeys %R~x %w~x %RW~*"), "~x %RW~*");
}

// CVE-2024-31227 and CVE-2024-51741: such rules ended the server when they were shown.
TEST_F(RightsTest, patterns_for_keys_need_a_use_and_a_tilde) {
  for (const char* rule : {"%", "%~", "%~x", "%R", "%RW", "%RR~x", "%X~x", "%R ~x", "(%~x)", "(%)"})
    EXPECT_EQ(change("'" + std::string(rule) + "'"),
              "Error in ACL SETUSER modifier '" + std::string(rule) + "': Syntax error");
  EXPECT_EQ(rights.describe(), Rights(grammar).describe());
}

// CVE-2023-36824: words behind the last were taken for keys.
TEST_F(RightsTest, a_wrong_count_of_keys_names_none_behind_the_last_word) {
  (void)change("+@all ~a");
  for (const char* count : {"2", "100", "9223372036854775807", "-1", "x", "''"})
    EXPECT_EQ(run("SINTERCARD " + std::string(count) + " a"), "OK") << "its handler refuses it";
  EXPECT_EQ(run("ZUNIONSTORE a 9 a"), "OK");
  EXPECT_EQ(run("ZUNIONSTORE b 9 a"), "key b");
  EXPECT_EQ(run("SORT a STORE"), "OK");
}

TEST_F(RightsTest, patterns_behind_the_star_are_a_mistake) {
  (void)change("allkeys allchannels");
  EXPECT_EQ(change("~x"),
            "Error in ACL SETUSER modifier '~x': Adding a pattern after the * pattern (or the "
            "'allkeys' flag) is not valid and does not have any effect. Try 'resetkeys' to start "
            "with an empty list of patterns");
  EXPECT_EQ(change("&x"),
            "Error in ACL SETUSER modifier '&x': Adding a pattern after the * pattern (or the "
            "'allchannels' flag) is not valid and does not have any effect. Try 'resetchannels' to "
            "start with an empty list of channels");
  EXPECT_EQ(keys_after("resetkeys ~x"), "~x");
}

TEST_F(RightsTest, channels_are_compared_as_patterns_and_patterns_word_for_word) {
  (void)change("+@all &news &sport:*");
  EXPECT_EQ(run("PUBLISH news x"), "OK");
  EXPECT_EQ(run("SUBSCRIBE news sport:1 other"), "channel other");
  EXPECT_EQ(run("PSUBSCRIBE sport:*"), "OK");
  EXPECT_EQ(run("PSUBSCRIBE sport:1"), "channel sport:1");
}

TEST_F(RightsTest, one_selector_must_allow_the_whole_command) {
  EXPECT_EQ(change("+get ~a '(+set ~b)' (+mget ~c ~d )"), "OK");
  EXPECT_EQ(rights.selectors().size(), 3U);
  EXPECT_EQ(run("SET b v"), "OK");
  EXPECT_EQ(run("SET a v"), "key a");
  EXPECT_EQ(run("MGET c a d"), "key a");
  EXPECT_EQ(run("DEL a"), "command");
  EXPECT_EQ(change("clearselectors"), "OK");
  EXPECT_EQ(run("SET b v"), "command");
  EXPECT_EQ(change("+get (+set ~b"), "Unmatched parenthesis in acl selector starting at '(+set'.");
  EXPECT_EQ(change("'(on)'"), "Error in ACL SETUSER modifier '(on)': Syntax error");
}

TEST_F(RightsTest, nothing_changes_when_one_rule_is_wrong) {
  const std::string before = rights.describe();
  EXPECT_EQ(change("on nopass +@all ~* nonsense"),
            "Error in ACL SETUSER modifier 'nonsense': Syntax error");
  EXPECT_EQ(rights.describe(), before);
}

TEST_F(RightsTest, passwords_are_kept_as_hashes) {
  const std::string hash = "5e884898da28047151d0e56f8dc6292773603d0d6aabbdd62a11ef721d1542d8";
  EXPECT_EQ(change(">password >other"), "OK");
  EXPECT_EQ(rights.password_hashes().front(), hash);
  EXPECT_TRUE(rights.is_password("other"));
  EXPECT_EQ(change("<other !" + hash), "OK");
  EXPECT_FALSE(rights.is_password("password"));
  EXPECT_EQ(change("#" + hash), "OK");
  EXPECT_TRUE(rights.is_password("password"));
  EXPECT_NE(change("<none"), "OK");
  EXPECT_NE(change("#abc"), "OK");
  EXPECT_EQ(change("nopass"), "OK");
  EXPECT_TRUE(rights.is_password("anything"));
  EXPECT_EQ(change(">password"), "OK");
  EXPECT_FALSE(rights.is_password("anything"));
}

TEST_F(RightsTest, what_is_described_can_be_read_again) {
  const std::vector<std::string> all = {"on",
                                        ">a b",
                                        "+@read",
                                        "-get",
                                        "+config|get",
                                        "+select|0",
                                        "%R~a)",
                                        "~\"q",
                                        "&c\\d",
                                        "&e",
                                        "(+set \"~x)\" \"%W~y\\\"\" &z)",
                                        "(~* +@all)",
                                        "skip-sanitize-payload"};
  ASSERT_TRUE(rights.change(all, grammar));
  std::vector<std::string> words;
  for (std::string rest = rights.describe(); !rest.empty();) {
    const std::size_t end = std::min(rest.find(' '), rest.size());
    words.push_back(rest.substr(0, end));
    rest.erase(0, end + 1);
  }
  Rights again(grammar);
  ASSERT_TRUE(again.change(words, grammar)) << rights.describe();
  EXPECT_EQ(again, rights) << rights.describe() << '\n' << again.describe();
}

TEST(PatternTest, quick_comparisons_agree_with_the_pattern_language) {
  Rng rng(5);
  const auto draw = [&](Bytes letters, std::size_t size_max) {
    std::string text;
    for (std::size_t size = rng.below(size_max + 1); size > 0; --size)
      text += letters[rng.below(letters.size())];
    return text;
  };
  for (int i = 0; i < 20'000; ++i) {
    const std::string pattern = draw("aaab", 12) + draw("*?[\\a", 2) + draw("ab", 1);
    const std::string name =
        rng.chance(0.3) ? pattern : draw("aaab", 14) + draw(Bytes("\0a", 2), 2);
    EXPECT_EQ(Pattern(pattern).matches(name), glob_match(pattern, name)) << pattern << ' ' << name;
  }
}

}  // namespace
}  // namespace banyan::users
