// Tests of clusters of whole nodes, in one virtual world.
#include <gtest/gtest.h>

#include "node/cluster/cluster_driver.h"
#include "programs/server/world_for_test.h"

namespace banyan::node {
namespace {

// Nodes 0, 1 and 2 are primaries; node 3 is a replica of node 0.
struct ClusterOfServers : testing::Test {
  static std::vector<std::string> options() {
    return {"--cluster-enabled",          "yes", "--cluster-node-timeout", "1000",
            "--repl-diskless-sync-delay", "0"};
  }
  TestWorld w{options()};
  std::vector<sim::NodeId> nodes{w.node};

  void SetUp() override {
    for (const char* name : {"n1", "n2", "n3"}) nodes.push_back(w.add_node(name, options()));
    const char* ranges[] = {"0 5460", "5461 10922", "10923 16383"};
    for (std::size_t i = 0; i < 3; ++i)
      EXPECT_EQ(ask(i, fmt::format("CLUSTER ADDSLOTSRANGE {}", ranges[i])), "+OK\r\n");
    for (std::size_t i = 1; i < 4; ++i)
      EXPECT_EQ(ask(i, "CLUSTER MEET " + sim::ip_of(nodes[0]) + " 6379"), "+OK\r\n");
    ASSERT_TRUE(w.world.run_until([&] { return knows(3) == 4; }, 10s)) << w.world.logs();
    EXPECT_EQ(ask(3, "CLUSTER REPLICATE " + state(0).id.str()), "+OK\r\n");
    ASSERT_TRUE(w.world.run_until([&] { return all_ok() && is_in_step(3); }, 20s))
        << w.world.logs();
  }

  Node& node(std::size_t i) {
    return static_cast<ServerNode*>(w.world.find_node(nodes[i]))->server;
  }
  const cluster::State& state(std::size_t i) { return node(i).cluster_driver()->state(); }
  std::size_t knows(std::size_t i) {
    return static_cast<std::size_t>(std::ranges::count_if(
        state(i).nodes, [](const auto& each) { return !each.second.has(cluster::kHandshake); }));
  }
  bool all_ok() {
    for (std::size_t i = 0; i < nodes.size(); ++i)
      if (w.world.is_up(nodes[i]) && !state(i).is_ok) return false;
    return true;
  }
  bool is_in_step(std::size_t i) { return node(i).replication().is_link_up(); }
  std::string ask(std::size_t i, const std::string& line) {
    sim::Client client(w.world, "asker");
    client.connect(nodes[i], 6379);
    CHECK(client.wait_connected());
    return w.send(client, line);
  }
};

TEST_F(ClusterOfServers, tells_clients_where_keys_are) {
  EXPECT_EQ(ask(0, "SET bar 1"), "+OK\r\n");  // slot 5061
  EXPECT_EQ(ask(1, "GET bar"), "-MOVED 5061 " + sim::ip_of(nodes[0]) + ":6379\r\n");
  EXPECT_EQ(ask(3, "GET bar"), "-MOVED 5061 " + sim::ip_of(nodes[0]) + ":6379\r\n");
  EXPECT_EQ(ask(3, "READONLY\r\nGET bar"), "+OK\r\n$1\r\n1\r\n");
  EXPECT_EQ(ask(3, "READONLY\r\nSET bar 2"),
            "+OK\r\n-MOVED 5061 " + sim::ip_of(nodes[0]) + ":6379\r\n");
  EXPECT_TRUE(ask(2, "CLUSTER INFO").contains("cluster_size:3\r\n"));
  w.world.run_for(2s);  // until the nodes have told each other of the replica
  const std::string slots = ask(2, "CLUSTER SLOTS");
  EXPECT_TRUE(slots.starts_with("*3\r\n*4\r\n:0\r\n:5460\r\n")) << slots;
}

TEST_F(ClusterOfServers, replaces_a_dead_primary_within_its_timeout_and_a_half) {
  EXPECT_EQ(ask(0, "SET bar 1"), "+OK\r\n");
  w.world.run_for(100ms);
  w.world.crash(nodes[0]);
  const Instant died = w.world.now();
  ASSERT_TRUE(w.world.run_until([&] { return node(3).cluster_driver()->core().serves(); }, 10s))
      << w.world.logs();
  EXPECT_LT(w.world.now() - died, 1900ms);
  EXPECT_EQ(ask(3, "GET bar"), "$1\r\n1\r\n");
  w.world.restart(nodes[0]);
  ASSERT_TRUE(w.world.run_until(
      [&] { return w.world.is_up(nodes[0]) && node(0).policy().is_replica && is_in_step(0); }, 20s))
      << "the old primary follows\n"
      << w.world.logs();
}

TEST_F(ClusterOfServers, hands_over_without_a_snapshot) {
  EXPECT_EQ(ask(0, "SET bar 1"), "+OK\r\n");
  EXPECT_EQ(ask(3, "CLUSTER FAILOVER"), "+OK\r\n");
  ASSERT_TRUE(w.world.run_until(
      [&] { return node(3).cluster_driver()->core().serves() && node(0).policy().is_replica; }, 3s))
      << w.world.logs();
  ASSERT_TRUE(w.world.run_until([&] { return is_in_step(0); }, 5s)) << w.world.logs();
  EXPECT_EQ(node(3).replication().downstream().counters().full, 0u);
  EXPECT_EQ(ask(3, "SET bar 2"), "+OK\r\n");
}

TEST_F(ClusterOfServers, is_known_again_after_a_restart_of_all) {
  std::vector<std::string> ids;
  for (std::size_t i = 0; i < 4; ++i) ids.push_back(state(i).id.str());
  for (const sim::NodeId node : nodes) w.world.crash(node);
  w.world.run_for(1s);
  for (const sim::NodeId node : nodes) w.world.restart(node);
  w.world.run_for(10ms);
  ASSERT_TRUE(w.world.run_until([&] { return all_ok() && is_in_step(3); }, 20s)) << w.world.logs();
  for (std::size_t i = 0; i < 4; ++i) EXPECT_EQ(state(i).id.str(), ids[i]);
}

TEST_F(ClusterOfServers, writes_a_burst_of_setslot_together_but_not_late) {
  w.world.run_for(2s);
  const auto open = [&](int slot) {
    return fmt::format("CLUSTER SETSLOT {} IMPORTING {}", slot, state(0).id.text());
  };
  sim::Client tool(w.world, "tool");
  tool.connect(nodes[1], 6379);
  ASSERT_TRUE(tool.wait_connected());
  const Instant began = w.world.now();
  for (int slot = 0; slot < 100 && state(1).writing.open_slots.empty(); ++slot) {
    tool.send(open(slot) + "\r\n");
    w.world.run_for(1ms);
  }
  EXPECT_GT(state(1).writing.open_slots.size(), 2u);
  EXPECT_LT(w.world.now() - began, 2 * NodesConf::kGatherTime);
}

TEST_F(ClusterOfServers, does_not_postpone_the_write_that_says_where_keys_go) {
  w.world.run_for(2s);
  EXPECT_EQ(ask(2, "SET foo 1"), "+OK\r\n");  // slot 12182
  sim::Client tool(w.world, "tool");
  tool.connect(nodes[2], 6379);
  ASSERT_TRUE(tool.wait_connected());
  for (const int slot : {12181, 12182})
    tool.send(fmt::format("CLUSTER SETSLOT {} MIGRATING {}\r\n", slot, state(1).id.text()));
  ASSERT_TRUE(w.world.run_until([&] { return state(2).open_slots.size() == 2; }, 1s));
  EXPECT_FALSE(state(2).writing.open_slots.empty()) << "the gathered change is being written";
  ASSERT_TRUE(w.world.run_until([&] { return !state(2).told.open_slots.empty(); }, 1s));
  EXPECT_EQ(state(2).writing.open_slots.size(), 2u) << "and the next write follows it at once";
}

TEST_F(ClusterOfServers, does_without_hostile_bytes_on_the_bus) {
  sim::Client stranger(w.world, "stranger");
  stranger.connect(nodes[0], 16379);
  ASSERT_TRUE(stranger.wait_connected());
  stranger.send("GET / HTTP/1.1\r\n\r\n");
  w.world.run_for(1s);
  EXPECT_FALSE(stranger.is_connected());
  EXPECT_TRUE(all_ok());
}

}  // namespace
}  // namespace banyan::node
