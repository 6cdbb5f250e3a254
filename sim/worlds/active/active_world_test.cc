#include "sim/worlds/active/active_world.h"

#include <gtest/gtest.h>

#include "base/seeds_for_test.h"
#include "node/active/active_site.h"
#include "sim/kernel/client.h"
#include "sim/worlds/failed_seeds_for_test.h"
#include "sim/worlds/server_node.h"

namespace banyan::sim {
namespace {

TEST(ActiveWorld, holds_and_the_same_seed_gives_the_same_events) {
  std::uint64_t written = 0, conflicts = 0;
  const Seeds seeds = seeds_for_test(6);
  for (const std::uint64_t seed : seeds) {
    const auto first = run_active_world(seed);
    const auto second = runs_twice(seeds) ? run_active_world(seed) : first;
    ASSERT_TRUE(first && second) << "dev sim active --seed " << seed;
    EXPECT_EQ(first->event_hash, second->event_hash) << "seed " << seed;
    written += first->written;
    conflicts += first->conflicts;
  }
  if (!seeds.is_whole) return;
  EXPECT_GT(written, 100 * seeds.count);
  EXPECT_GT(conflicts, seeds.count);
}

TEST(ActiveWorld, holds_for_the_seeds_that_once_failed) { expect_failed_seeds_to_hold("active"); }

// Random failovers find this only as a copy of all data, which makes the sites agree, too.
TEST(ActiveWorld, a_write_is_kept_until_the_replica_of_the_other_site_has_it) {
  World world(1);
  const auto add = [&](const std::string& name, const std::string& settings) {
    return world.add_node(name, [settings](Env& env) {
      return ServerNode::start(env, {}, "save ''\nrepl-diskless-sync-delay 0\n" + settings);
    });
  };
  const NodeId ams = add("ams", "active-site ams\nactive-peer fra fra 6379\n");
  const NodeId fra = add("fra", "active-site fra\nactive-peer ams ams 6379\n");
  const NodeId replica = add("replica", "active-site fra\nreplicaof fra 6379\n");
  Client client(world, "client");
  world.run_for(3s);
  world.network().block(fra, replica);
  client.connect(ams, ServerNode::kPort);
  client.send("SET k v\r\nWAITSITES 1 0\r\n");
  EXPECT_EQ(client.wait_line(), "+OK");
  EXPECT_EQ(client.wait_line(), ":1");
  const auto is_at_rest = [&] { return find_server(world, ams)->active_site().is_in_step(); };
  EXPECT_FALSE(world.run_until(is_at_rest, 5s));
  world.network().unblock(fra, replica);
  EXPECT_TRUE(world.run_until(is_at_rest, 30s));
}

}  // namespace
}  // namespace banyan::sim
