#include "topology/cluster_nodes.h"

#include <gtest/gtest.h>

namespace banyan::topology {
namespace {

using NodeRanges = std::vector<std::pair<int, int>>;

ClusterNode only_node(Bytes line) { return read_cluster_nodes(line).at(0); }

TEST(ClusterNodes, reads_every_part_of_a_line) {
  const auto nodes = read_cluster_nodes(
      "aa 10.0.0.1:7000@17000,a.test,shard-id=1 myself,master - 0 0 3 connected 0-5 7 [7->-bb] "
      "[9-<-bb]\r\n"
      "cc ::1:7000@17000 slave,nofailover aa 0 0 3 disconnected\n");
  ASSERT_EQ(nodes.size(), 2U);
  EXPECT_EQ(nodes[0].id, "aa");
  EXPECT_EQ(nodes[0].address, "10.0.0.1:7000");
  EXPECT_EQ(nodes[0].bus_port, "17000");
  EXPECT_EQ(nodes[0].host_name, "a.test");
  EXPECT_EQ(nodes[0].primary_id, "");
  EXPECT_EQ(nodes[0].epoch, 3);
  EXPECT_EQ(nodes[0].slots, (NodeRanges{{0, 5}, {7, 7}}));
  EXPECT_EQ(nodes[0].migrating, (NodeRanges{{7, 7}}));
  EXPECT_TRUE(nodes[0].is_self && nodes[0].is_primary && nodes[0].is_connected);
  EXPECT_EQ(nodes[1].address, "[::1]:7000");
  EXPECT_EQ(nodes[1].endpoint.host, "::1");
  EXPECT_EQ(nodes[1].primary_id, "aa");
  EXPECT_TRUE(nodes[1].has_no_failover);
  EXPECT_FALSE(nodes[1].is_self || nodes[1].is_primary || nodes[1].is_connected);
}

TEST(ClusterNodes, a_suspected_node_has_not_failed) {
  const ClusterNode suspected = only_node("a h:1@2 master,fail? - 0 0 1 connected");
  EXPECT_TRUE(suspected.is_suspected);
  EXPECT_FALSE(suspected.has_failed || suspected.is_away());
  const ClusterNode failed = only_node("a h:1@2 master,fail - 0 0 1 connected");
  EXPECT_TRUE(failed.has_failed && failed.is_away());
  EXPECT_FALSE(failed.is_suspected);
}

TEST(ClusterNodes, a_node_that_does_not_know_its_own_host_is_not_away) {
  const ClusterNode alone = only_node("a :7000@17000 myself,master - 0 0 0 connected");
  EXPECT_EQ(alone.address, "");
  EXPECT_EQ(alone.endpoint.port, 7000);
  EXPECT_FALSE(alone.is_away());
  for (const Bytes line :
       {"a :0@0 master - 0 0 0 connected", "a h:65537@0 master - 0 0 0 connected",
        "a h:1@2 noaddr - 0 0 0 connected", "a h:1@2 handshake - 0 0 0 connected"})
    EXPECT_TRUE(only_node(line).is_away()) << line;
}

TEST(ClusterNodes, skips_what_it_cannot_parse) {
  EXPECT_TRUE(read_cluster_nodes("\nERR This instance has cluster support disabled\n").empty());
  EXPECT_EQ(only_node("a h:1@2 master - 0 0 1 connected 9-5 16384 x [ 3").slots,
            (NodeRanges{{3, 3}}));
}

}  // namespace
}  // namespace banyan::topology
