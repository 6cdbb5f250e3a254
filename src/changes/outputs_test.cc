#include <gtest/gtest.h>

#include "changes/filter.h"
#include "changes/json_output.h"
#include "changes/value_output.h"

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

bool wants(const Filter& filter, const Words& words, std::int64_t database = 0) {
  return filter.wants({.database = database, .words = words});
}

TEST(Filter, looks_at_all_keys_of_a_command) {
  const Filter filter{.keys = {"user:*"}};
  EXPECT_TRUE(wants(filter, {"MSET", "a", "1", "user:1", "1"}));
  EXPECT_FALSE(wants(filter, {"MSET", "a", "user:1", "b", "1"}));
  EXPECT_TRUE(wants(filter, {"FLUSHALL"}));
}

TEST(Filter, looks_at_the_database) {
  const Filter filter{.databases = {1}};
  EXPECT_TRUE(wants(filter, {"SET", "a", "1"}, 1));
  EXPECT_FALSE(wants(filter, {"SET", "a", "1"}, 0));
  EXPECT_FALSE(wants(filter, {"FLUSHDB"}, 0));
  EXPECT_TRUE(wants(filter, {"FLUSHALL"}, 0)) << "it empties all";
  EXPECT_TRUE(wants(filter, {"MOVE", "a", "1"}, 0));
  EXPECT_FALSE(filter.wants_key(0, "a"));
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
  EXPECT_EQ(changed({"MODULE.SET", "a", "b"}), "");
}

TEST(ValueLine, says_when_a_key_is_gone) {
  EXPECT_EQ(value_line(7, {2, "\xff"}, {}),
            R"({"offset":7,"db":2,"key":{"hex":"ff"},"type":"none","value":null})");
}

}  // namespace
}  // namespace banyan::changes
