#include "options/parse.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

namespace banyan::options {
namespace {

class Parse : public testing::Test {
 protected:
  // Returns a setter that records its call as "label:name(value)(value) ".
  Setter record(Bytes label = {}) {
    return [this, label](const Given& given) -> Result<> {
      calls_ += fmt::format("{}{}{}", label, label.empty() ? "" : ":", given.name);
      for (const std::string& value : given.values) calls_ += fmt::format("({})", value);
      calls_ += ' ';
      return {};
    };
  }

  // Returns the recorded calls, or the error.
  std::string read(const std::vector<std::string>& words) {
    calls_.clear();
    const Result<> result = syntax_(table_, words);
    return result ? std::string(trim(calls_)) : result.error().describe();
  }

  void add(Option option) { table_[0].options.push_back(std::move(option)); }

  std::string calls_;
  Result<> (*syntax_)(const Table&, Words) = parse;
  Table table_ = {
      {.title = "Options",
       .options = {{.name = "--flag", .short_name = "-f", .set = record()},
                   {.name = "--name", .short_name = "-n", .value = "N", .set = record()},
                   help_option(record("help"))}}};
};

TEST_F(Parse, calls_the_setters_in_the_order_of_the_words) {
  EXPECT_EQ(read({}), "");
  EXPECT_EQ(read({"--name", "a", "-f", "-n", ""}), "--name(a) -f -n()");
}

TEST_F(Parse, a_required_value_may_look_like_an_option) {
  EXPECT_EQ(read({"--name", "--help"}), "--name(--help)");
}

TEST_F(Parse, further_values_end_at_a_dash) {
  add({.name = "--pair", .value = "A B", .more = "C", .set = record(), .needs = "two things"});
  EXPECT_EQ(read({"--pair", "-a", "-b", "c", "d", "-f"}), "--pair(-a)(-b)(c)(d) -f");
  EXPECT_EQ(read({"--pair", "a"}), "--pair needs two things");
}

TEST_F(Parse, names_must_be_complete_and_alone_in_their_word) {
  for (const std::string word : {"--fla", "--name=a", "-fn", "--FLAG", "--", "-", "x", ""})
    EXPECT_EQ(read({word}), "unknown argument '" + word + "'");
  EXPECT_EQ(read({"--name"}), "--name needs a value");
}

TEST_F(Parse, help_ignores_what_follows_but_not_what_precedes) {
  EXPECT_EQ(read({"-h", "--wrong"}), "help:-h(--wrong)");
  EXPECT_EQ(read({"--wrong", "-h"}), "unknown argument '--wrong'");
}

TEST_F(Parse, operands_begin_with_a_dash_only_where_that_is_allowed) {
  add({.value = "FILE", .set = record("operand")});
  EXPECT_EQ(read({"a", "-f", ""}), "operand:(a) -f operand:()");
  EXPECT_EQ(read({"-"}), "unknown argument '-'");
  table_[0].options.back().allows_dash = true;
  EXPECT_EQ(read({"-", "-x", "-f"}), "operand:(-) operand:(-x) -f");
  EXPECT_EQ(read({"--x"}), "unknown argument '--x'");
}

TEST_F(Parse, a_command_takes_the_remaining_words) {
  add({.name = "run", .set = record(), .takes_rest = true});
  add({.value = "OTHER", .set = record("operand"), .takes_rest = true});
  EXPECT_EQ(read({"-f", "run", "-h", "x"}), "-f run(-h)(x)");
  EXPECT_EQ(read({"other", "-h"}), "operand:(other)(-h)");
}

TEST_F(Parse, the_error_of_a_setter_ends_the_reading) {
  unsigned workers = 1;
  add({.name = "--workers", .value = "N", .set = store_number(workers, 1, 8)});
  EXPECT_EQ(read({"--workers", "8", "--workers", "9", "-f"}),
            "--workers 9: a number from 1 to 8 is needed");
  EXPECT_EQ(workers, 8U);
  EXPECT_EQ(calls_, "");
}

TEST_F(Parse, a_stray_word_after_a_secret_option_is_not_shown) {
  add({.name = "--password", .value = "WORD", .set = record(), .is_secret = true});
  EXPECT_TRUE(read({"--password", "my", "pet"}).starts_with("unknown argument after --password"));
  EXPECT_FALSE(read({"--name", "--password", "pet"}).contains("pet"));
  EXPECT_EQ(read({"--password", "pet", "--wrong"}), "unknown argument '--wrong'");
}

TEST_F(Parse, extract_leaves_the_other_words_in_their_order) {
  const std::vector<std::string> words = {"a", "--name", "-f", "--other", "-f", "b"};
  EXPECT_EQ(extract(table_[0], words), (std::vector<std::string>{"a", "--other", "b"}));
  EXPECT_EQ(calls_, "--name(-f) -f ");
  EXPECT_FALSE(extract(table_[0], Words(words).first(2)));
  EXPECT_TRUE(mentions(table_[0], words));
  EXPECT_FALSE(mentions(table_[0], Words(words).first(1)));
}

TEST_F(Parse, getopt_joins_short_options_and_their_values) {
  syntax_ = parse_like_getopt;
  EXPECT_EQ(read({"-fn", "-a", "-fnb", "-hf"}), "-f -n(-a) -f -n(b) help:-h -f");
  EXPECT_EQ(read({"-fn"}), "-n needs a value");
  EXPECT_EQ(read({"-fx"}), "unknown option '-fx'");
}

TEST_F(Parse, getopt_takes_abbreviations_and_equals_signs) {
  syntax_ = parse_like_getopt;
  add({.name = "--names", .set = record("plural")});
  EXPECT_EQ(read({"--fl", "--name=a=b", "--name=", "--name", "c"}),
            "--fl --name(a=b) --name() --name(c)");
  EXPECT_EQ(read({"--nam"}), "option '--nam' is ambiguous");
  EXPECT_EQ(read({"--flag=1"}), "--flag takes no value");
  EXPECT_EQ(read({"--name"}), "--name needs a value");
}

TEST_F(Parse, getopt_reads_operands_last) {
  syntax_ = parse_like_getopt;
  EXPECT_EQ(read({"-f", "--"}), "-f");
  EXPECT_EQ(read({"--", "-f"}), "unknown argument '-f'");
  add({.value = "FILE", .set = record("operand")});
  EXPECT_EQ(read({"-", "-f", "--", "-n"}), "-f operand:(-) operand:(-n)");
}

class ParseLikeRedis : public Parse {
 protected:
  ParseLikeRedis() {
    syntax_ = parse_like_redis;
    table_[0].options = {{.value = "FILE", .set = record("file")},
                         {.name = kAnySetting, .more = "VALUE", .set = record()},
                         {.name = "--save", .set = record("alone")},
                         {.name = "-", .set = record("input")},
                         help_option(record("help"))};
  }
};

TEST_F(ParseLikeRedis, settings_follow_the_file) {
  EXPECT_EQ(read({"f", "--a", "1", "-2", "--b", "3"}), "file:(f) --a(1)(-2) --b(3)");
  EXPECT_EQ(read({"f", "a", "1", "--b"}), "file:(f) (a)(1) --b");
}

TEST_F(ParseLikeRedis, only_a_first_value_may_begin_with_two_dashes) {
  EXPECT_EQ(read({"--a", "--1", "--b"}), "--a(--1) --b");
  EXPECT_EQ(read({"--a 1", "--b"}), "--a 1 --b");
}

TEST_F(ParseLikeRedis, a_declared_option_needs_no_value) {
  EXPECT_EQ(read({"--SAVE", "--save", "1", "--save"}), "alone:--SAVE --save(1) alone:--save");
}

TEST_F(ParseLikeRedis, the_dash_counts_only_first_and_last) {
  EXPECT_EQ(read({"-", "--a", "-", "--b", "-"}), "input:- --a(-) --b input:-");
}

TEST_F(ParseLikeRedis, help_counts_only_as_the_first_word) {
  EXPECT_EQ(read({"--help", "x"}), "help:--help(x)");
  EXPECT_EQ(read({"f", "--help"}), "file:(f) --help");
}

}  // namespace
}  // namespace banyan::options
