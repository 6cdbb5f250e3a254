#include "protocols/cluster/replica_migration.h"

#include "protocols/cluster/parts_for_test.h"

namespace banyan::cluster {
namespace {

struct ReplicaMigration : PartsForTest {
  ReplicaMigration() : PartsForTest('x') { state.settings.stays_in_shard = true; }
};

TEST_F(ReplicaMigration, moves_no_node_in_quorum_mode_to_a_primary_without_replicas) {
  state.is_ok = true;
  node('b').set(kMigrateTo, true);
  node('b').orphaned_since = awake() - 2 * kOrphaned;
  Step now_step = step();
  migrate_replica(now_step);
  EXPECT_EQ(state.self().primary, id('a'));
  state.settings.stays_in_shard = false;
  migrate_replica(now_step);
  EXPECT_EQ(state.self().primary, id('b'));
}

TEST_F(ReplicaMigration, moves_no_node_in_quorum_mode_to_the_shard_that_got_its_last_slots) {
  SlotSet both = set(slots_of('a'));
  both.add(slots_of('b'));
  claim('b', 9, both);
  EXPECT_TRUE(node('a').slots.empty());
  EXPECT_EQ(state.self().primary, id('a'));
}

}  // namespace
}  // namespace banyan::cluster
