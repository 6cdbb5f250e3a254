// Histories made by hand: right ones that a checker must accept, and wrong ones of each kind that
// real threads have produced.
#include "sim/history/history.h"

#include <gtest/gtest.h>

#include <sstream>

namespace banyan::sim {
namespace {

using resp::Value;
using Kind = Value::Kind;

Value ok() { return Value::of_text(Kind::simple, "OK"); }
Value number(std::int64_t value) { return Value::of_integer(value); }
Value text(Bytes value) { return Value::of_text(Kind::bulk, value); }
Value error(Bytes value) { return Value::of_text(Kind::error, value); }
Value list(std::vector<Value> items) { return Value::of_items(Kind::array, std::move(items)); }

struct HistoryTest : testing::Test {
  History history;
  unsigned a = history.add_client(), b = history.add_client(), c = history.add_client();
  std::int64_t offset = 0;

  static Words split(const std::string& line) {
    std::istringstream words(line);
    return {std::istream_iterator<std::string>(words), {}};
  }
  std::size_t ask(unsigned client, const std::string& line) {
    return history.ask({.client = client, .commands = {split(line)}});
  }
  std::size_t ask_all(unsigned client, const std::vector<std::string>& lines) {
    std::vector<Words> commands;
    for (const std::string& line : lines) commands.push_back(split(line));
    return history.ask({.client = client, .commands = commands, .is_transaction = true});
  }
  void told(unsigned client, const std::string& line, Value reply) {
    history.answer(ask(client, line), std::move(reply));
  }
  void log(const std::vector<std::string>& lines) {
    std::vector<Words> commands;
    for (const std::string& line : lines) commands.push_back(split(line));
    history.log(offset += 10, 0, std::move(commands));
  }
  // A write that is answered and logged before anything else is asked.
  void did(unsigned client, const std::string& line, Value reply) {
    told(client, line, std::move(reply));
    log({line});
  }
  void expect_fault(const std::string& part) {
    const auto fault = find_fault(history);
    ASSERT_TRUE(fault) << "no fault found";
    EXPECT_NE(fault->find(part), std::string::npos) << *fault;
  }
  void expect_fine() {
    const auto fault = find_fault(history);
    EXPECT_FALSE(fault) << *fault;
  }
};

TEST_F(HistoryTest, accepts_reads_that_fit_a_moment_between_question_and_answer) {
  did(a, "set x 1", ok());
  const std::size_t write = ask(a, "set x 2"), old_read = ask(b, "get x"),
                    new_read = ask(c, "get x");
  history.answer(new_read, text("2"));
  history.answer(old_read, text("1"));
  history.answer(write, ok());
  log({"set x 2"});
  expect_fine();
}

TEST_F(HistoryTest, finds_a_read_that_is_older_than_one_before_it) {
  did(a, "set x 1", ok());
  const std::size_t write = ask(a, "set x 2");
  told(b, "get x", text("2"));
  told(c, "get x", text("1"));
  history.answer(write, ok());
  log({"set x 2"});
  expect_fault("client 2 asked (#7) get x and was told (#8) \"1\"");
}

TEST_F(HistoryTest, finds_an_acknowledged_write_that_the_log_lacks) {
  did(a, "set x 1", ok());
  told(b, "flushall", ok());
  did(a, "set y 1", ok());
  expect_fault("client 1 asked (#4) flushall");
}

TEST_F(HistoryTest, finds_a_refused_write_in_the_log) {
  told(a, "set x 1", error("READONLY You can't write against a read only replica."));
  log({"set x 1"});
  expect_fault("READONLY");
}

TEST_F(HistoryTest, finds_a_change_while_clients_were_paused) {
  did(a, "set x 1", ok());
  const std::size_t flush = ask(b, "flushall");
  told(a, "client pause 1000 write", ok());
  told(c, "get x", text("1"));
  told(c, "get x", Value());
  log({"flushall"});
  history.answer(flush, ok());
  told(a, "client unpause", ok());
  expect_fault("CLIENT PAUSE");
}

TEST_F(HistoryTest, accepts_a_write_that_waits_for_the_end_of_a_pause) {
  did(a, "set x 1", ok());
  const std::size_t flush = ask(b, "flushall");
  told(a, "client pause 1000 write", ok());
  told(c, "get x", text("1"));
  told(c, "get x", text("1"));
  told(a, "client unpause", ok());
  log({"flushall"});
  history.answer(flush, ok());
  expect_fine();
}

TEST_F(HistoryTest, finds_a_write_of_a_client_that_was_killed_before) {
  told(b, "client id", number(7));
  did(a, "set x 1", ok());
  (void)ask(b, "flushall");
  told(a, "client kill id 7", number(1));
  told(c, "get x", text("1"));
  log({"flushall"});
  history.end(b);
  expect_fault("flushall and was told nothing");
}

TEST_F(HistoryTest, accepts_a_write_of_a_client_that_was_killed_behind_it) {
  told(b, "client id", number(7));
  did(a, "set x 1", ok());
  (void)ask(b, "flushall");
  told(a, "client kill id 7", number(1));
  told(c, "get x", Value());
  log({"flushall"});
  history.end(b);
  expect_fine();
}

// The log has three of five, which have no answers: they are those that could be done, in that
// order.
TEST_F(HistoryTest, accepts_that_a_killed_client_did_some_of_what_it_asked) {
  told(b, "client id", number(7));
  did(a, "set here 1", ok());
  for (const char* each : {"rename there here", "rename here there", "rename here there",
                           "rename there here", "rename here there"})
    (void)ask(b, each);
  told(a, "client kill id 7", number(1));
  for (const char* each : {"rename here there", "rename there here", "rename here there"})
    log({each});
  history.end(b);
  expect_fine();
}

TEST_F(HistoryTest, takes_no_killed_client_for_one_that_was_killed_later) {
  told(a, "client id", number(7));
  told(b, "client id", number(8));
  did(c, "rpush l e1 e2 e3", number(3));
  (void)ask(a, "lpop l");  // never runs
  told(c, "client kill id 7", number(1));
  told(c, "llen l", number(3));
  (void)ask(b, "lpop l");  // does
  told(c, "client kill id 8", number(1));
  told(c, "get x", Value());
  told(c, "llen l", number(2));
  log({"lpop l"});
  history.end(a);
  history.end(b);
  expect_fine();
}

TEST_F(HistoryTest, finds_a_message_that_was_counted_and_never_arrived) {
  told(a, "subscribe news", ok());
  did(b, "publish news m1", number(1));
  told(a, "unsubscribe news", ok());
  expect_fault("0 heard it");
}

TEST_F(HistoryTest, finds_a_killed_subscriber_that_is_still_counted) {
  told(a, "client id", number(3));
  told(a, "subscribe news", ok());
  told(b, "client kill id 3", number(1));
  did(b, "publish news m1", number(1));
  history.end(a);
  expect_fault("said 1: 0 listened for sure, 0 could have");
}

TEST_F(HistoryTest, accepts_a_count_without_a_subscriber_that_is_being_killed) {
  told(a, "client id", number(3));
  told(a, "subscribe news", ok());
  const std::size_t kill = ask(b, "client kill id 3");
  did(c, "publish news m1", number(0));
  history.answer(kill, number(1));
  history.end(a);
  expect_fine();
}

TEST_F(HistoryTest, finds_a_client_that_was_unblocked_and_got_an_element) {
  told(a, "client id", number(3));
  const std::size_t pop = ask(a, "blpop l 0");
  told(b, "client unblock 3 error", number(1));
  did(b, "rpush l e1", number(1));
  history.answer(pop, list({text("l"), text("e1")}));
  log({"lpop l"});
  expect_fault("unblock 3 error` (#4) said 1, but client 0's `blpop l 0`");
}

TEST_F(HistoryTest, finds_a_question_that_is_never_answered) {
  (void)ask(a, "wait 1 0");
  expect_fault("is never answered");
}

TEST_F(HistoryTest, finds_a_message_inside_the_reply_of_a_transaction) {
  did(a, "set x 1", ok());
  const std::size_t exec = ask_all(a, {"get x", "get x"});
  history.answer(exec, list({text("1"), Value::of_items(Kind::push, {text("message")})}));
  did(b, "set x 2", ok());
  expect_fault("MULTI; get x; get x");
}

TEST_F(HistoryTest, finds_replies_that_are_off_by_one) {
  (void)ask(a, "wait 0 0");  // silenced by CLIENT REPLY SKIP
  told(a, "echo word", number(0));
  did(b, "set x 2", ok());
  expect_fault("echo word and was told");
}

TEST_F(HistoryTest, finds_that_the_only_key_was_away_while_it_was_renamed) {
  did(a, "set from 1", ok());
  const std::size_t rename = ask(a, "rename from to");
  told(b, "dbsize", number(0));
  history.answer(rename, ok());
  log({"rename from to"});
  expect_fault("dbsize");
}

TEST_F(HistoryTest, finds_a_part_of_an_mset) {
  const std::size_t write = ask(a, "mset x 1 y 1");
  told(b, "mget x y", list({text("1"), Value()}));
  history.answer(write, ok());
  log({"mset x 1 y 1"});
  expect_fault("mget x y");
}

TEST_F(HistoryTest, finds_a_foreign_message_among_those_of_a_transaction) {
  told(c, "subscribe news", ok());
  const std::size_t exec = ask_all(a, {"publish news a1", "publish news a2"});
  const std::size_t other = ask(b, "publish news b1");
  history.hear(c, "news", "a1");
  history.hear(c, "news", "b1");
  history.hear(c, "news", "a2");
  history.answer(exec, list({number(1), number(1)}));
  history.answer(other, number(1));
  log({"publish news a1", "publish news a2"});
  log({"publish news b1"});
  expect_fault("heard \"a2\" on news");
}

TEST_F(HistoryTest, finds_a_reply_that_overtook_a_message) {
  told(c, "subscribe news", ok());
  told(b, "publish news m1", number(1));
  log({"publish news m1"});
  told(c, "ping", text("PONG"));
  history.hear(c, "news", "m1");
  expect_fault("ping");
}

TEST_F(HistoryTest, accepts_messages_in_the_order_of_the_log) {
  told(c, "subscribe news", ok());
  const std::size_t first = ask(a, "publish news m1"), second = ask(b, "publish news m2");
  history.hear(c, "news", "m2");
  history.answer(first, number(1));
  told(a, "ping", text("PONG"));
  history.hear(c, "news", "m1");
  history.answer(second, number(1));
  log({"publish news m2"});
  log({"publish news m1"});
  told(c, "unsubscribe news", ok());
  expect_fine();
}

TEST_F(HistoryTest, accepts_that_the_log_lacks_what_a_replica_published) {
  told(c, "subscribe news", ok());
  told(a, "replicaof 127.0.0.1 1", ok());
  told(b, "publish news m1", number(1));
  history.hear(c, "news", "m1");
  told(a, "replicaof no one", ok());
  did(b, "publish news m2", number(1));
  history.hear(c, "news", "m2");
  told(c, "ping", text("PONG"));
  expect_fine();
}

TEST_F(HistoryTest, accepts_that_the_log_lacks_what_a_node_published_while_it_loaded) {
  did(a, "set x 1", ok());
  (void)ask(a, "shutdown save");
  history.end(a);
  told(b, "get x", error("LOADING Redis is loading the dataset in memory"));
  told(b, "publish news 2", number(0));
  told(c, "get x", error("LOADING Redis is loading the dataset in memory"));
  did(b, "publish news 3", number(0));
  expect_fine();
}

TEST_F(HistoryTest, accepts_a_blocked_client_that_is_served) {
  const std::size_t pop = ask(a, "blpop l 0");
  did(b, "rpush l e1 e2", number(2));
  history.answer(pop, list({text("l"), text("e1")}));
  log({"lpop l"});
  did(c, "lpop l", text("e2"));
  expect_fine();
}

}  // namespace
}  // namespace banyan::sim
