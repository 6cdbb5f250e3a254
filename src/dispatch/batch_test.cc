// Commands that arrive together: what the dispatcher knows of one must not leak into the next, and
// what they answer is bounded. Commands that a stream brings.
#include <gtest/gtest.h>

#include "dispatch/node_for_test.h"

namespace banyan::dispatch {
namespace {

std::string times(int count, const std::string& text) {
  std::string all;
  for (int i = 0; i < count; ++i) all += text;
  return all;
}

Dispatcher::Outcome run_once(TestWorker& worker, TestClient& client, const std::string& input) {
  Dispatcher::Outcome outcome;
  worker.run_inside([&] {
    outcome = worker.dispatcher.run(client.session, client.parser, {}, input, client.output);
  });
  return outcome;
}

TEST(Batch, the_key_of_the_command_before_is_no_word_of_this_one) {
  TestNode node;
  EXPECT_EQ(node.send(1, "XADD s 1-1 f v\r\nXREAD COUNT 1 STREAMS s 1-1\r\nXLEN s"),
            "$3\r\n1-1\r\n*-1\r\n:1\r\n");
}

TEST(Batch, the_same_name_with_other_words_is_another_command) {
  TestNode node;
  EXPECT_EQ(node.send(1, "SET k 1\r\nSET l 2\r\nGET k\r\nGET\r\nget l\r\nGET k"),
            "+OK\r\n+OK\r\n$1\r\n1\r\n"
            "-ERR wrong number of arguments for 'get' command\r\n$1\r\n2\r\n$1\r\n1\r\n");
}

TEST(Batch, stops_when_its_client_got_enough_at_once) {
  TestNode node;
  constexpr std::size_t kValue = 40'000;
  node.send(1, "SET k " + std::string(kValue, 'x'));
  TestClient& client = node.worker().client(1);
  const std::string get = "GET k\r\n";
  const auto outcome = run_once(node.worker(), client, times(100, get));
  EXPECT_TRUE(outcome.served_enough);
  EXPECT_FALSE(outcome.blocked);
  EXPECT_EQ(outcome.consumed, 2 * get.size());
  EXPECT_LT(client.output.size(), Dispatcher::kOutputAtOnce + kValue);
  client.output.release();
  EXPECT_FALSE(run_once(node.worker(), client, get).served_enough);
}

TEST(Batch, of_an_unauthenticated_client_stops_early) {
  TestNode node;
  TestClient& client = node.worker().client(1);
  client.session.authenticated = false;
  const auto outcome = run_once(node.worker(), client, times(5000, "GET k\r\n"));
  EXPECT_TRUE(outcome.served_enough);
  EXPECT_LT(client.output.size(), Dispatcher::kUnauthenticatedOutputAtOnce + 100);
}

TEST(Stream, that_brings_what_does_not_replicate_is_not_obeyed) {
  TestNode node;
  commands::Session link;
  link.kind = commands::SessionKind::primary;
  link.authenticated = true;
  const auto obeys = [&](std::initializer_list<Bytes> words) {
    resp::Output scratch;
    bool obeyed = false;
    node.worker().run_inside([&] {
      obeyed =
          node.worker().dispatcher.apply(link, {words.begin(), words.end()}, scratch).has_value();
    });
    return obeyed;
  };
  EXPECT_TRUE(obeys({"SELECT", "1"}));
  EXPECT_TRUE(obeys({"SET", "k", "v"}));
  EXPECT_TRUE(obeys({"PUBLISH", "c", "m"}));
  EXPECT_TRUE(obeys({"PFCOUNT", "none"}));
  EXPECT_FALSE(obeys({"GET", "k"}));
  EXPECT_FALSE(obeys({"SUBSCRIBE", "c"}));
  EXPECT_FALSE(obeys({"WATCH", "k"}));
  EXPECT_EQ(link.state, nullptr);
}

TEST(Stream, of_a_slot_move_is_refused_before_it_searches_for_a_key_to_evict) {
  struct NothingMayGo final : MemoryLimit {
    bool make_room(Dispatcher&) override { return ++searches, false; }
    bool is_full(Instant) const override { return true; }
    Result<> admit_import(Dispatcher&) override { return fail(Errc::custom, "OOM no room"); }
    int searches = 0;
  } limit;
  TestNode node;
  node.shared.memory_limit = &limit;
  node.worker().dispatcher.memory().limit(true);
  node.worker().client(2).session.imports_slots = true;
  EXPECT_EQ(node.send(2, "INCR k"), "-OOM no room\r\n");
  EXPECT_EQ(limit.searches, 0);
}

}  // namespace
}  // namespace banyan::dispatch
