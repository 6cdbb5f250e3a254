#include "deploy/slot_moves.h"

#include <gtest/gtest.h>

#include "deploy/cluster_view.h"

namespace banyan::deploy {
namespace {

Seen empty_server(const std::string& id, int shard) {
  Seen server;
  server.name = server.self.id = id;
  server.shard = shard;
  return server;
}

// Shard 0 has all slots. The empty servers a, b and c are to form shard 1.
View growing_cluster() {
  View view;
  view.description.is_cluster = true;
  view.description.shards = 2;
  view.members = {empty_server("old", 0), empty_server("a", 1), empty_server("b", 1),
                  empty_server("c", 1)};
  view.members[0].self.slots = {{0, kClusterSlots - 1}};
  return view;
}

void follow(Seen& replica, const Seen& primary) {
  replica.facts.is_replica = true;
  replica.self.primary_id = primary.self.id;
}

TEST(DeploySlotMoves, reach_a_new_shard_whose_primary_is_to_leave) {
  View view = growing_cluster();
  Seen& leaver = view.members[3];
  leaver.is_wanted = false;
  follow(view.members[1], leaver);
  follow(view.members[2], leaver);
  const std::vector<Move> moves = moves_of(view);
  ASSERT_EQ(moves.size(), 1);
  EXPECT_EQ(moves[0].target, &leaver);
  EXPECT_EQ(operations::count_slots(moves[0].slots), kClusterSlots / 2);
}

TEST(DeploySlotMoves, go_to_a_server_that_stays_if_the_shard_has_not_been_formed) {
  for (std::size_t leaver = 1; leaver <= 3; ++leaver) {
    View view = growing_cluster();
    view.members[leaver].is_wanted = false;
    const std::vector<Move> moves = moves_of(view);
    ASSERT_EQ(moves.size(), 1);
    EXPECT_TRUE(moves[0].target->is_wanted) << leaver;
    EXPECT_EQ(moves[0].target, primary_of_shard(view, 1));
  }
}

}  // namespace
}  // namespace banyan::deploy
