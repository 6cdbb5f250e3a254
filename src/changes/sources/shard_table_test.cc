#include "changes/sources/shard_table.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

namespace banyan::changes {
namespace {

std::string primary(Bytes id, int epoch, Bytes slots, Bytes flags = "master") {
  return fmt::format("{0} 10.0.0.1:7000@17000,{0}.test {1} - 0 0 {2} connected {3}\n", id, flags,
                     epoch, slots);
}

std::string replica(Bytes id, Bytes of, Bytes flags = "slave") {
  return fmt::format("{} 10.0.0.1:7000@17000 {} {} 0 0 1 connected\n", id, flags, of);
}

// Returns "shard=node ... -gone".
std::string update(ShardTable& table, const std::string& nodes, Duration at = 0s) {
  const std::vector<std::string> gone =
      table.update(topology::read_cluster_nodes(nodes), Instant{100s} + at);
  std::string text;
  for (const auto& [name, shard] : table.shards()) text += fmt::format("{}={} ", name, shard.node);
  for (const std::string& name : gone) text += "-" + name;
  return text;
}

TEST(ClusterNodes, a_migrating_slot_is_not_claimed) {
  const auto nodes = topology::read_cluster_nodes(
      primary("a", 7, "0-2 9 [1->-b] [5-<-b]", "myself,master") + "nonsense\n");
  ASSERT_EQ(nodes.size(), 1U);
  EXPECT_EQ(nodes[0].host_name, "a.test");
  const Claim claim = claim_of(nodes[0]);
  EXPECT_EQ(runs_of(claim.owned), (SlotRuns{{0, 0}, {2, 2}, {9, 9}}));
  EXPECT_EQ(runs_of(claim.moving), (SlotRuns{{1, 1}}));
  EXPECT_EQ(claim.rank, 7U);
}

TEST(ShardTable, a_shard_keeps_its_name_through_a_failover_and_an_outdated_list) {
  ShardTable table(true);
  const std::string before = primary("a", 1, "0-9") + replica("r", "a") + primary("b", 2, "10-19");
  EXPECT_EQ(update(table, before), "a=a b=b ");
  const std::string after =
      primary("a", 1, "", "master,fail") + primary("r", 3, "0-9") + primary("b", 2, "10-19");
  EXPECT_EQ(update(table, after), "a=r b=b ");
  EXPECT_EQ(update(table, before), "a=r b=b ");
}

TEST(ShardTable, a_new_node_that_joins_a_shard_and_leads_it_does_not_count_twice) {
  ShardTable table(true);
  EXPECT_EQ(update(table, primary("a", 1, "0-9") + primary("n", 0, "")), "a=a n=n ");
  EXPECT_EQ(update(table, primary("a", 1, "0-9") + replica("n", "a")), "a=a -n");
  EXPECT_EQ(update(table, replica("a", "n") + primary("n", 2, "0-9")), "a=n ");
}

TEST(ShardTable, a_shard_that_has_given_its_slots_away_does_not_follow_their_owner) {
  for (const bool has_all : {true, false}) {
    ShardTable table(has_all);
    update(table, primary("a", 1, "0-9", "myself,master") + primary("b", 2, "10-19"));
    const std::string after = replica("a", "b", "myself,slave") + primary("b", 3, "0-19");
    EXPECT_EQ(update(table, after), has_all ? "a=a b=b " : "=a ");
    EXPECT_EQ(update(table, after, ShardTable::kAbsenceMax), has_all ? "b=b -a" : "=a ");
  }
}

TEST(ShardTable, stored_shards_are_recognised_by_their_slots) {
  ShardTable table(true);
  table.add_stored("gone", {{0, 1}});
  table.add_stored("kept", {{2, 9}});
  EXPECT_EQ(update(table, primary("r", 3, "0-9") + primary("new", 4, "")), "kept=r new=new -gone");
}

}  // namespace
}  // namespace banyan::changes
