#include "protocols/cluster/cluster.h"
#include "protocols/cluster/links.h"
#include "protocols/cluster/members.h"
#include "protocols/cluster/parts_for_test.h"

namespace banyan::cluster {
namespace {

struct Shards : PartsForTest {
  explicit Shards(char who = 'x') : PartsForTest(who) { hear('a', 's'); }

  void hear(char who, char shard) {
    Step now_step = step();
    on_gossip(node(who), {.shard = id(shard)}, now_step);
  }
  NodeId of(char who) { return state.shard_of(node(who)); }
  NodeId told_to(char whom) {
    Step now_step = step();
    node(whom).set(kExtensions, true);
    return std::get<Gossip>(gossip(MessageType::ping, &node(whom), now_step).body).shard;
  }
  // Redis 7.2 and Valkey refuse a file in which a replica and its primary differ.
  void expect_valid_file() {
    const Configuration written = write_down(state, {now, 0}, awake());
    for (const KnownNode& each : written.nodes) {
      const KnownNode* primary = written.find(each.primary);
      EXPECT_EQ(each.shard, primary ? primary->shard : each.shard) << each.id.text();
    }
  }
};
struct ShardOfPrimary : Shards {
  ShardOfPrimary() : Shards('a') {}
};

TEST_F(Shards, have_one_id_that_their_primary_says) {
  hear('y', 'o');  // a replica of Redis may tell one of its own
  EXPECT_EQ(of('x'), id('s'));
  EXPECT_EQ(of('y'), id('s'));
  EXPECT_EQ(told_to('b'), id('s'));
  expect_valid_file();
}

TEST_F(Shards, keep_their_id_when_a_replica_leads) {
  claim('y', 4, set(slots_of('a')));
  EXPECT_EQ(of('y'), id('s'));
  claim('a', 4, set(slots_of('a')), 'y');
  EXPECT_EQ(of('a'), id('s'));
  expect_valid_file();
}

TEST_F(Shards, are_left_by_a_replica_that_follows_another_primary) {
  hear('b', 't');
  Step now_step = step();
  follow(node('b'), now_step);
  EXPECT_EQ(told_to('c'), id('s')) << "we still say that we follow a";
  store();
  EXPECT_EQ(told_to('c'), id('t'));
  expect_valid_file();
}

// Redis 7.0 announces no shard id. Other nodes have made one up for such a primary, and know its
// replicas by it.
TEST_F(Shards, of_a_primary_that_says_no_id_are_not_named_to_redis) {
  Step now_step = step();
  follow(node('b'), now_step);
  store();
  EXPECT_TRUE(told_to('c').is_none());
  node('c').is_ours = true;
  EXPECT_EQ(told_to('c'), id('b'));
  expect_valid_file();
}

TEST_F(ShardOfPrimary, has_the_id_of_the_node_by_default) {
  state.self().shard = {};
  EXPECT_EQ(told_to('b'), id('a'));
  EXPECT_EQ(of('x'), id('a'));
}

TEST(ShardsOfAFile, are_corrected) {
  const std::string self(40, 'a'), replica(40, 'b'), shard(40, 'c'), other(40, 'd');
  const std::string text = replica + " h:1@2,,tls-port=0,shard-id=" + other + " slave " + self +
                           " 0 0 1 connected\n" + self + " h:3@4,,tls-port=0,shard-id=" + shard +
                           " myself,master - 0 0 1 connected 1-9\n" +
                           "vars currentEpoch 4 lastVoteEpoch 0\n";
  const Cluster core(parse_nodes(text).value(), {}, 1, {});
  for (const KnownNode& node : core.configuration({}).nodes) EXPECT_EQ(node.shard.text(), shard);
}

}  // namespace
}  // namespace banyan::cluster
