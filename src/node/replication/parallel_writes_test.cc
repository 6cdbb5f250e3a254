#include "node/replication/parallel_writes.h"

#include <gtest/gtest.h>

#include <thread>

#include "dispatch/node_for_test.h"
#include "resp/by_server.h"
#include "resp/request_writer.h"

namespace banyan::dispatch {
commands::Family waiting_commands_for_test() { return {}; }  // which TestNode asks for
}  // namespace banyan::dispatch

namespace banyan::node {
namespace {

using resp::encode_command;

// Runs each piece of background work on a thread of its own, or never.
class ThreadPerWork final : public dispatch::TestLoop {
 public:
  void offload(Task work, Task) override {
    if (!is_stuck) threads_.emplace_back(std::move(work));
  }
  bool is_stuck = false;

 private:
  std::vector<std::jthread> threads_;
};

struct ParallelWritesTest : testing::Test {
  ParallelWritesTest() {
    node.policy.is_replica = node.policy.link_is_up = true;
    node.policy.refresh();
    session.kind = commands::SessionKind::primary;
    session.authenticated = true;
  }
  // Returns a replication stream of `keys` commands, which append `digit` to k0, k1 and so on.
  static std::string appends(std::size_t keys, char digit = '0') {
    std::string stream;
    for (std::size_t key = 0; key < keys; ++key)
      stream += encode_command({"APPEND", "k" + std::to_string(key), std::string(1, digit)});
    return stream;
  }
  ParallelWrites::Outcome apply(const std::string& stream) {
    ParallelWrites::Outcome outcome;
    node.worker().run_inside([&] { outcome = writes.apply(session, stream); });
    return outcome;
  }

  dispatch::TestNode node{3};
  commands::Session session;
  ThreadPerWork helpers[2];
  ParallelWrites writes{node.worker().dispatcher, {&helpers[0], &helpers[1]}};
  const std::string enough = appends(ParallelWrites::kCommandsMin);
};

TEST_F(ParallelWritesTest, each_key_gets_its_writes_once_and_in_order) {
  std::string expected;
  for (int round = 0; round < 20; ++round) {
    const std::string stream = appends(500, 'a') + encode_command({"MULTI"}) + appends(500, 'b') +
                               encode_command({"EXEC"}) + appends(500, 'c');
    const ParallelWrites::Outcome outcome = apply(stream);
    ASSERT_TRUE(outcome.is_applied && outcome.failures.empty());
    ASSERT_EQ(outcome.bytes, stream.size());
    expected += "abc";
  }
  EXPECT_EQ(node.worker().dispatcher.stats().commands, 30'000U);
  EXPECT_EQ(node.worker().dispatcher.stats().dirty, 30'000U);
  for (int key = 0; key < 500; ++key)
    ASSERT_EQ(node.send(1, "GET k" + std::to_string(key)), "$60\r\n" + expected + "\r\n");
}

TEST_F(ParallelWritesTest, helpers_that_never_come_delay_nothing) {
  helpers[0].is_stuck = helpers[1].is_stuck = true;
  EXPECT_TRUE(apply(enough).is_applied);
  EXPECT_TRUE(apply(enough).is_applied);
  EXPECT_EQ(node.send(1, "GET k7"), "$2\r\n00\r\n");
}

TEST_F(ParallelWritesTest, a_run_ends_in_front_of_what_one_partition_cannot_do) {
  const std::string set = encode_command({"SET", "after", "1"}), multi = encode_command({"MULTI"});
  const std::string spread = encode_command({"DEL", "a", "b", "c", "d", "e", "f"});
  for (const std::string& end :
       {spread + set, encode_command({"SELECT", "1"}) + set, encode_command({"FLUSHALL"}) + set,
        encode_command({"PING"}) + set, encode_command({"LATERSET", "after", "1"}),
        encode_command({"SET", "after"}), encode_command({"MOVE", "k1", "99"}), multi + set,
        multi + set + spread + encode_command({"EXEC"}), encode_command({"EXEC"}) + set,
        set.substr(0, set.size() - 1), "*x\r\n" + set}) {
    const ParallelWrites::Outcome outcome = apply(enough + end);
    EXPECT_TRUE(outcome.is_applied);
    EXPECT_EQ(outcome.bytes, enough.size()) << end;
    EXPECT_EQ(node.send(1, "EXISTS after"), ":0\r\n") << end;
  }
}

TEST_F(ParallelWritesTest, a_short_run_changes_nothing) {
  EXPECT_FALSE(apply(appends(ParallelWrites::kCommandsMin - 1)).is_applied);
  EXPECT_EQ(node.send(1, "EXISTS k0 k1"), ":0\r\n");
  EXPECT_TRUE(apply(enough).is_applied);
  EXPECT_EQ(node.send(1, "GET k0"), "$1\r\n0\r\n");
}

TEST_F(ParallelWritesTest, a_deletion_by_the_server_is_no_write_of_a_client) {
  const std::string stream = enough + encode_command({resp::by_server("DEL"), "k0"});
  const ParallelWrites::Outcome outcome = apply(stream);
  EXPECT_EQ(outcome.bytes, stream.size());
  EXPECT_EQ(outcome.last_write_end, enough.size());
}

TEST_F(ParallelWritesTest, a_command_that_fails_is_reported) {
  const ParallelWrites::Outcome outcome =
      apply(encode_command({"LPUSH", "k3", "x"}) + enough + encode_command({"SET", "k3", "y"}));
  ASSERT_EQ(outcome.failures.size(), 1U);
  EXPECT_EQ(outcome.failures[0].words, (std::vector<std::string>{"APPEND", "k3", "0"}));
  EXPECT_EQ(node.worker().dispatcher.stats().error_replies, 1U);
  EXPECT_TRUE(apply(enough).failures.empty());
}

TEST_F(ParallelWritesTest, nothing_is_applied_while_a_client_watches_a_key) {
  EXPECT_EQ(node.worker(1).send(1, "WATCH k0"), dispatch::kOk);
  EXPECT_FALSE(apply(enough).is_applied);
  EXPECT_EQ(node.worker(1).send(1, "UNWATCH"), dispatch::kOk);
  EXPECT_TRUE(apply(enough).is_applied);
}

}  // namespace
}  // namespace banyan::node
