#include "node/storage/eviction.h"

#include <gtest/gtest.h>

#include "programs/server/world_for_test.h"

namespace banyan::node {
namespace {

constexpr std::uint64_t kKeyBytes = 1000, kStartBytes = 1'000'000;
const std::string kValue(970, 'v');  // with a key and what lies around it a thousand bytes
const std::string kRefused = "-OOM command not allowed when used memory > 'maxmemory'.\r\n";

// Nodes whose keys take a thousand bytes each, and nothing else but the log takes any.
struct EvictionTest : testing::Test {
  void start(std::vector<std::string> options) {
    world = std::make_unique<TestWorld>(std::move(options));
    measure(world->server());
  }
  static void measure(Server& server) {
    static_cast<sim::SimEnv&>(server.env()).set_memory_meter([&server] {
      const store::Keyspace& keyspace = server.keyspace();
      std::uint64_t keys = 0;
      for (unsigned n = 0; n < keyspace.database_count(); ++n) keys += keyspace.database(n).size();
      return kStartBytes + keys * kKeyBytes + server.log().figures().all_bytes();
    });
  }
  std::string send(const std::string& line) {
    if (client == nullptr) client = &world->client();
    return world->send(*client, line);
  }
  std::string set_limit(std::uint64_t keys) {
    return send(fmt::format("CONFIG SET maxmemory {}", kStartBytes + keys * kKeyBytes));
  }
  std::uint64_t evicted() {
    const std::string info = send("INFO stats");
    return std::stoull(info.substr(info.find("evicted_keys:") + 13));
  }

  std::unique_ptr<TestWorld> world;
  sim::Client* client = nullptr;
};

TEST_F(EvictionTest, without_a_policy_writes_that_need_memory_are_refused) {
  start({});
  EXPECT_EQ(set_limit(2), "+OK\r\n");
  EXPECT_EQ(send("SET a 1\r\nSET b 1\r\nSET c 1"), "+OK\r\n+OK\r\n+OK\r\n")
      << "2 are no more than 2";
  EXPECT_EQ(send("SET d 1"), kRefused);
  EXPECT_EQ(send("GET a\r\nDEL a b"), "$1\r\n1\r\n:2\r\n");
  EXPECT_EQ(send("SET d 1"), "+OK\r\n");
  EXPECT_EQ(evicted(), 0U);
}

struct ContainedNode : EvictionTest {
  void take_percent(std::uint64_t percent) {
    auto& env = static_cast<sim::SimEnv&>(world->server().env());
    ProcessStats stats = env.process_stats();
    stats.resident_bytes = stats.total_memory_bytes / 100 * percent;
    env.set_process_stats(stats);
    world->world.run_for(1200ms);
  }
};

TEST_F(ContainedNode, refuses_writes_while_the_container_is_exhausted) {
  start({"--maxmemory-auto", "yes"});
  take_percent(94);
  EXPECT_EQ(send("SET a 1"), "+OK\r\n");
  take_percent(96);
  EXPECT_EQ(send("SET b 1"), kRefused);
  EXPECT_EQ(send("GET a\r\nDEL a"), "$1\r\n1\r\n:1\r\n");
  EXPECT_TRUE(world->world.logs().contains("The process uses 93 %"));
  take_percent(50);
  EXPECT_EQ(send("SET b 1"), "+OK\r\n");
}

TEST_F(ContainedNode, keeps_fewer_keys_only_while_memory_is_short) {
  start({"--maxmemory-auto", "yes", "--maxmemory-policy", "allkeys-random"});
  EXPECT_EQ(set_limit(100), "+OK\r\n");
  const auto fill = [&] {
    for (int i = 0; i < 100; ++i) EXPECT_EQ(send(fmt::format("SET k{} {}", i, kValue)), "+OK\r\n");
  };
  fill();
  take_percent(85);
  EXPECT_EQ(evicted(), 0U);
  take_percent(92);
  EXPECT_GT(evicted(), 0U);
  take_percent(85);
  world->world.run_for(20s);
  fill();
  EXPECT_EQ(send("DBSIZE"), ":100\r\n");
}

TEST_F(ContainedNode, leaves_a_limit_alone_that_the_operator_has_chosen) {
  start({"--maxmemory", "100mb"});
  take_percent(99);
  EXPECT_EQ(send("SET a 1"), "+OK\r\n");
}

TEST_F(EvictionTest, several_workers_keep_the_limit_together) {
  start({"--threads", "4", "--maxmemory-policy", "allkeys-lru"});
  EXPECT_EQ(set_limit(100), "+OK\r\n");
  std::vector<sim::Client*> writers;
  for (int i = 0; i < 8; ++i) writers.push_back(&world->client());
  for (int round = 0; round < 20; ++round) {
    for (std::size_t w = 0; w < writers.size(); ++w) {
      std::string lines;
      for (int i = 0; i < 10; ++i)
        lines += fmt::format("SET w{}:{}:{} {}\r\n", w, round, i, kValue);
      writers[w]->send(lines);
    }
    world->world.run_for(20ms);
    EXPECT_LE(world->server().keyspace().database(0).size(), 100U + 4);
  }
  for (sim::Client* writer : writers) {
    const std::string replies = writer->take();
    EXPECT_EQ(replies.size(), 200 * std::string("+OK\r\n").size()) << replies.substr(0, 200);
  }
  EXPECT_GE(evicted(), 1600U - 104);
}

TEST_F(EvictionTest, a_replica_has_exactly_the_keys_of_its_primary) {
  start({"--threads", "4", "--maxmemory-policy", "allkeys-random", "--lazyfree-lazy-eviction",
         "yes"});
  const sim::NodeId replica =
      world->add_node("replica", {"--replicaof", sim::ip_of(world->node), "6379"});
  Server& follower = static_cast<ServerNode*>(world->world.find_node(replica))->server;
  measure(follower);
  world->world.run_for(5s);
  EXPECT_EQ(set_limit(50), "+OK\r\n");
  for (int i = 0; i < 500; ++i)
    ASSERT_EQ(send(fmt::format("SELECT {}\r\nSET key{} {}", i % 3, i, kValue)), "+OK\r\n+OK\r\n");
  world->world.run_for(1s);
  sim::Client& reader = world->client(replica);
  for (int database = 0; database < 3; ++database) {
    const std::string select = fmt::format("SELECT {}\r\nDBSIZE", database);
    EXPECT_EQ(world->send(reader, select), send(select));
  }
  for (int i = 0; i < 500; ++i) {
    const std::string get = fmt::format("SELECT {}\r\nEXISTS key{}", i % 3, i);
    ASSERT_EQ(world->send(reader, get), send(get)) << i;
  }
  EXPECT_GE(evicted(), 400U);
}

TEST_F(EvictionTest, only_keys_with_an_expiry_go_if_the_policy_says_so) {
  start({"--maxmemory-policy", "volatile-ttl"});
  for (int i = 0; i < 20; ++i)
    ASSERT_EQ(
        send(fmt::format("SET stays{} {}\r\nSET goes{} {} EX {}", i, kValue, i, kValue, 1000 + i)),
        "+OK\r\n+OK\r\n");
  EXPECT_EQ(set_limit(30), "+OK\r\n");
  world->world.run_for(1s);
  const std::uint64_t gone = evicted();
  EXPECT_GE(gone, 10U);
  EXPECT_LE(gone, 13U) << "a little more than need be";
  for (std::uint64_t i = 0; i < 20; ++i)
    EXPECT_EQ(send(fmt::format("EXISTS stays{}\r\nEXISTS goes{}", i, i)),
              i < gone ? ":1\r\n:0\r\n" : ":1\r\n:1\r\n")
        << "what expires first goes first";
  EXPECT_EQ(set_limit(10), "+OK\r\n");
  world->world.run_for(1s);
  EXPECT_EQ(send("DBSIZE"), ":20\r\n");
  EXPECT_EQ(send("SET more v"), kRefused);
}

TEST_F(EvictionTest, a_transaction_is_refused_if_it_needs_memory) {
  start({});
  sim::Client& other = world->client();
  (void)send("SET x 1");
  EXPECT_EQ(send("MULTI\r\nGET x"), "+OK\r\n+QUEUED\r\n");
  EXPECT_EQ(world->send(other, "MULTI\r\nSET x 2"), "+OK\r\n+QUEUED\r\n");
  EXPECT_EQ(world->send(world->client(), "CONFIG SET maxmemory 1"), "+OK\r\n");
  EXPECT_EQ(send("EXEC"), "*1\r\n$1\r\n1\r\n");
  EXPECT_EQ(world->send(other, "EXEC"),
            "-EXECABORT Transaction discarded because of: " + kRefused.substr(1));
  EXPECT_EQ(send("MULTI\r\nGET x\r\nDISCARD"), "+OK\r\n" + kRefused + "+OK\r\n")
      << "what is queued takes memory";
}

TEST_F(EvictionTest, watchers_and_subscribers_hear_of_it) {
  start({"--maxmemory-policy", "allkeys-lru", "--notify-keyspace-events", "Ee"});
  sim::Client& subscriber = world->client();
  (void)world->send(subscriber, "SUBSCRIBE __keyevent@0__:evicted");
  EXPECT_EQ(send("SET x 1\r\nWATCH x\r\nMULTI\r\nPING"), "+OK\r\n+OK\r\n+OK\r\n+QUEUED\r\n");
  EXPECT_EQ(world->send(world->client(), "CONFIG SET maxmemory 1"), "+OK\r\n");
  EXPECT_EQ(world->receive(subscriber),
            "*3\r\n$7\r\nmessage\r\n$22\r\n__keyevent@0__:evicted\r\n$1\r\nx\r\n");
  EXPECT_EQ(send("EXEC"), "*-1\r\n");
}

TEST_F(EvictionTest, a_replica_evicts_by_itself_only_if_it_is_told_to) {
  start({});
  const sim::NodeId id =
      world->add_node("replica", {"--replicaof", sim::ip_of(world->node), "6379",
                                  "--maxmemory-policy", "allkeys-lru", "--maxmemory", "1010000"});
  Server& replica = static_cast<ServerNode*>(world->world.find_node(id))->server;
  measure(replica);
  world->world.run_for(5s);
  for (int i = 0; i < 100; ++i) ASSERT_EQ(send(fmt::format("SET key{} {}", i, kValue)), "+OK\r\n");
  world->world.run_for(1s);
  EXPECT_EQ(replica.keyspace().database(0).size(), 100U);
  EXPECT_EQ(world->send(world->client(id), "CONFIG SET replica-ignore-maxmemory no"), "+OK\r\n");
  world->world.run_for(1s);
  EXPECT_LE(replica.keyspace().database(0).size(), 10U);
  EXPECT_GE(replica.keyspace().database(0).size(), 7U);
  EXPECT_EQ(world->server().keyspace().database(0).size(), 100U);
}

}  // namespace
}  // namespace banyan::node
