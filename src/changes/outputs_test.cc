#include <gtest/gtest.h>

#include "changes/client_forms.h"
#include "changes/json_output.h"

namespace banyan::changes {
namespace {

using Words = std::vector<Bytes>;

TEST(StreamPositionText, is_read_as_it_was_written) {
  const StreamPosition position{{std::string(40, 'a'), 4711}, 3};
  EXPECT_EQ(parse_position(to_text(position) + "\n"), position);
}

TEST(StreamPositionText, nonsense_is_none) {
  const std::string id(40, 'a');
  for (const std::string& text : {std::string(), id, id + " 1", id + " -1 0", id + " 1 x",
                                  id + " 1 0 0", std::string("a 1 0")})
    EXPECT_FALSE(parse_position(text)) << text;
}

TEST(JsonLine, has_the_words_of_a_command) {
  const Words words = {"SET", "k", "\"\xff"};
  const Command command{.database = 2, .words = words};
  EXPECT_EQ(json_line({.commands = {&command, 1}, .offset = 7}),
            R"({"offset":7,"db":2,"command":["SET","k",{"hex":"22ff"}]})");
}

TEST(JsonLine, keeps_a_transaction_together) {
  const Words words = {"INCR", "k"};
  const Command commands[] = {{.database = 0, .words = words}, {.database = 1, .words = words}};
  EXPECT_EQ(json_line({.commands = commands, .offset = 7, .is_transaction = true}),
            R"({"offset":7,"transaction":[{"db":0,"command":["INCR","k"]},)"
            R"({"db":1,"command":["INCR","k"]}]})");
}

using Forms = std::vector<OwnedWords>;

TEST(ClientForms, most_commands_stay_as_they_are) {
  for (const Words& words :
       {Words{"SET", "IFEQ", "IFNE", "PXAT", "5"},
        Words{"XADD", "LIMIT", "MAXLEN", "=", "3", "1-1", "IDMP", "LIMIT"},
        Words{"XTRIM", "s", "MINID", "=", "1-1"}, Words{"XADD", "s", "IDMP", "shop", "7"}})
    EXPECT_EQ(client_forms(words), std::nullopt) << words[1];
}

TEST(ClientForms, a_set_loses_the_conditions_that_it_has_met) {
  EXPECT_EQ(client_forms(Words{"set", "k", "v", "ifeq", "KEEPTTL", "XX", "PXAT", "5"}),
            (Forms{{"set", "k", "v", "PXAT", "5"}}));
}

TEST(ClientForms, a_set_does_not_depend_on_whether_the_target_has_its_key) {
  EXPECT_EQ(client_forms(Words{"SET", "k", "v", "XX"}), (Forms{{"SET", "k", "v"}}));
}

TEST(ClientForms, an_exact_trim_loses_its_limit) {
  EXPECT_EQ(client_forms(Words{"XTRIM", "s", "MAXLEN", "=", "3", "LIMIT", "9", "ACKED"}),
            (Forms{{"XTRIM", "s", "MAXLEN", "=", "3", "ACKED"}}));
}

TEST(ClientForms, a_message_is_recorded_before_its_entry_can_be_trimmed) {
  EXPECT_EQ(client_forms(Words{"XADD", "s", "IDMP", "shop", "7", "MAXLEN", "0", "1-1", "f", "v"}),
            (Forms{{"XADD", "s", "1-1", "f", "v"},
                   {"XIDMPRECORD", "s", "shop", "7", "1-1"},
                   {"XTRIM", "s", "MAXLEN", "0"}}));
  EXPECT_EQ(client_forms(Words{"XADD", "s", "IDMPAUTO", "shop", "*", "f", "v"}), Forms());
}

TEST(ProgressText, is_read_as_it_was_written) {
  const StreamPosition position{{std::string(40, 'a'), 4711}, 3};
  const Progress progress{
      .shards = {{.name = "one", .settled = position, .sent = 5000, .slots = {{{0, 5}, {7, 7}}}},
                 {.name = "two", .slots = SlotRuns{}}},
      .expiring = Expiring::fields,
      .filter = "12ab",
      .differs = true,
      .writer = "abc.7"};
  EXPECT_EQ(parse_progress(to_text(progress) + "\r\n"), progress);
}

TEST(ProgressText, of_one_group_is_a_position_as_earlier_versions_have_it) {
  const StreamPosition position{{std::string(40, 'a'), 4711}, 3};
  const Progress progress{.shards = {{.settled = position}}};
  EXPECT_EQ(to_text(progress), to_text(position));
  EXPECT_EQ(parse_progress(to_text(position) + "\n"), progress);
}

TEST(ProgressText, nonsense_is_none) {
  const std::string at = std::string(40, 'a') + " 9 0";
  for (const std::string& text :
       {std::string(), at + " later=1", at + " sent=9", at + " slots=5-4", at + " slots=0-16384",
        at + "\n" + at, std::string("none sent=1")})
    EXPECT_FALSE(parse_progress(text)) << text;
}

// "database:key ..."
std::string changed(const Words& words) {
  std::string text;
  for (const auto& [database, key] : changed_keys({.database = 0, .words = words}))
    text += (text.empty() ? "" : " ") + std::to_string(database) + ":" + std::string(key);
  return text;
}

TEST(ChangedKeys, are_those_that_a_command_writes) {
  EXPECT_EQ(changed({"MSET", "a", "1", "b", "2"}), "0:a 0:b");
  EXPECT_EQ(changed({"RENAME", "a", "b"}), "0:a 0:b");
  EXPECT_EQ(changed({"SUNIONSTORE", "to", "a", "b"}), "0:to");
  EXPECT_EQ(changed({"zinterstore", "to", "2", "a", "b"}), "0:to");
  EXPECT_EQ(changed({"BITOP", "AND", "to", "a", "b"}), "0:to");
  EXPECT_EQ(changed({"PFMERGE", "to", "a"}), "0:to");
  EXPECT_EQ(changed({"SORT", "a", "ALPHA", "STORE", "to"}), "0:to");
  EXPECT_EQ(changed({"GEORADIUS", "a", "0", "0", "1", "m", "STOREDIST", "to"}), "0:to");
  EXPECT_EQ(changed({"XGROUP", "CREATE", "a", "g", "$"}), "0:a");
}

TEST(ChangedKeys, may_be_in_another_database) {
  EXPECT_EQ(changed({"MOVE", "a", "3"}), "0:a 3:a");
  EXPECT_EQ(changed({"COPY", "a", "b"}), "0:b");
  EXPECT_EQ(changed({"COPY", "a", "b", "REPLACE", "DB", "2"}), "2:b");
}

TEST(ChangedKeys, are_none_without_keys) {
  EXPECT_EQ(changed({"FLUSHALL"}), "");
  EXPECT_EQ(changed({"PUBLISH", "a", "b"}), "");
  EXPECT_EQ(changed({"SPUBLISH", "a", "b"}), "");
  EXPECT_EQ(changed({"MODULE.SET", "a", "b"}), "");
}

TEST(ValueLine, says_when_a_key_is_gone) {
  EXPECT_EQ(value_line("", {2, "\xff"}, {}, 7),
            R"({"offset":7,"db":2,"key":{"hex":"ff"},"type":"none","value":null})");
}

}  // namespace
}  // namespace banyan::changes
