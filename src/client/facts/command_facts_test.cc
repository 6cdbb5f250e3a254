#include "client/facts/command_facts.h"

#include <gtest/gtest.h>

#include <vector>

namespace banyan::client {
namespace {

using Views = std::vector<Bytes>;

const CommandFacts& facts_of(const Views& words) {
  const CommandFacts* const found = find_command(words);
  EXPECT_NE(found, nullptr) << words[0];
  static const CommandFacts none;
  return found == nullptr ? none : *found;
}
std::size_t key_of(const Views& words) { return find_first_key(facts_of(words), words); }

TEST(CommandFacts, tell_the_first_key) {
  EXPECT_EQ(key_of({"GET", "k"}), 1U);
  EXPECT_EQ(key_of({"getrange", "k", "0", "1"}), 1U);
  EXPECT_EQ(key_of({"EVAL", "return 1", "1", "k"}), 3U);
  EXPECT_EQ(key_of({"EVAL", "return 1", "0", "x"}), 0U);
  EXPECT_EQ(key_of({"ZUNION", "2", "a", "b"}), 2U);
  EXPECT_EQ(key_of({"BITOP", "AND", "to", "a"}), 2U);
  EXPECT_EQ(key_of({"XREAD", "COUNT", "1", "streams", "s", "0"}), 4U);
  EXPECT_EQ(key_of({"object", "Encoding", "k"}), 2U);
  EXPECT_EQ(key_of({"PING"}), 0U);
  EXPECT_EQ(find_command(Views{"NOSUCH"}), nullptr);
  EXPECT_EQ(find_command(Views{"OBJECT", "NOSUCH"}), nullptr);
  EXPECT_EQ(find_command(Views{}), nullptr);
}

std::vector<std::size_t> keys_of(const Views& words) {
  std::vector<std::size_t> keys;
  find_keys(facts_of(words), words, keys);
  return keys;
}
std::vector<std::size_t> patterns_of(const Views& words) {
  std::vector<std::size_t> patterns;
  find_patterns(facts_of(words), words, patterns);
  return patterns;
}

TEST(CommandFacts, tell_the_keys_behind_options) {
  using Places = std::vector<std::size_t>;
  EXPECT_EQ(keys_of({"SORT", "k", "BY", "store", "STORE", "to"}), (Places{1, 5}));
  EXPECT_EQ(keys_of({"SORT", "store", "DESC"}), (Places{1}));
  EXPECT_EQ(patterns_of({"SORT", "k", "BY", "w_*", "GET", "#", "get", "v_*"}), (Places{3, 7}));
  EXPECT_EQ(keys_of({"GEORADIUS", "k", "1", "2", "3", "km", "storedist", "to"}), (Places{1, 7}));
  EXPECT_EQ(keys_of({"XREADGROUP", "GROUP", "streams", "c", "STREAMS", "s", "t", ">", ">"}),
            (Places{5, 6}));
  EXPECT_EQ(keys_of({"MIGRATE", "host", "1", "k", "0", "10", "COPY"}), (Places{3}));
  EXPECT_EQ(keys_of({"MIGRATE", "host", "1", "", "0", "10", "KEYS", "a", "b"}), (Places{7, 8}));
  EXPECT_EQ(keys_of({"ZUNION", "2", "a", "b"}), (Places{2, 3}));
  EXPECT_EQ(keys_of({"ZUNION", "3", "a", "b"}), (Places{})) << "a server refuses it";
  EXPECT_TRUE(facts_of({"SORT", "k"}).has_many_keys());
}

TEST(CommandFacts, tell_what_may_run_twice_and_what_waits) {
  EXPECT_TRUE(facts_of({"GET", "k"}).is_readonly);
  EXPECT_FALSE(facts_of({"SET", "k", "v"}).is_readonly);
  EXPECT_FALSE(facts_of({"GETDEL", "k"}).is_readonly);
  const Views blpop = {"BLPOP", "k", "0"}, read = {"XREAD", "STREAMS", "s", "$"},
              waits = {"XREAD", "BLOCK", "0", "STREAMS", "s", "$"};
  EXPECT_TRUE(will_block(facts_of(blpop), blpop));
  EXPECT_FALSE(will_block(facts_of(read), read));
  EXPECT_TRUE(will_block(facts_of(waits), waits));
  EXPECT_TRUE(facts_of({"SELECT", "1"}).changes_connection);
  EXPECT_TRUE(facts_of({"CLIENT", "REPLY", "OFF"}).changes_connection);
  EXPECT_TRUE(facts_of({"SUBSCRIBE", "news"}).changes_connection);
  EXPECT_TRUE(facts_of({"CLIENT", "DURABILITY", "quorum"}).changes_connection);
  EXPECT_FALSE(facts_of({"CLIENT", "LIST"}).changes_connection);
}

TEST(CommandFacts, tell_how_commands_are_spread) {
  EXPECT_EQ(facts_of({"MGET", "a"}).spread, Spread::keys);
  EXPECT_EQ(facts_of({"MGET", "a"}).gather, Gather::in_order);
  EXPECT_EQ(facts_of({"MSET", "a", "1"}).step, 2);
  EXPECT_EQ(facts_of({"DEL", "a"}).gather, Gather::sum);
  EXPECT_EQ(facts_of({"DBSIZE"}).spread, Spread::everywhere);
  EXPECT_EQ(facts_of({"FLUSHALL"}).gather, Gather::all_ok);
  EXPECT_EQ(facts_of({"SUNION", "a"}).spread, Spread::none);
}

}  // namespace
}  // namespace banyan::client
