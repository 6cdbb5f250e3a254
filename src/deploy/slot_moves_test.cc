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

// Each of the shards has one server, with this number of slots.
View cluster_with(const std::vector<int>& counts) {
  View view;
  view.description.is_cluster = true;
  view.description.shards = static_cast<int>(counts.size());
  operations::SlotRanges free = {{0, kClusterSlots - 1}};
  for (int shard = 0; const int count : counts) {
    view.members.push_back(empty_server(std::to_string(shard), shard));
    view.members.back().self.slots = operations::take_slots(free, count);
    ++shard;
  }
  return view;
}

TEST(DeploySlotMoves, bring_the_unexplained_memory_of_one_source_at_a_time) {
  constexpr int kSources = 16, kSlotsEach = kClusterSlots / kSources, kSlotBytes = 1000;
  std::vector<int> counts(kSources, kSlotsEach);
  counts.push_back(0);
  View view = cluster_with(counts);
  for (Seen& source : std::span(view.members).first(kSources)) {
    source.facts.keys = 1;
    source.facts.memory = kSlotsEach * kSlotBytes + 100'000 + source.shard;
    source.slot_bytes.assign(kClusterSlots, 0);
    std::fill_n(source.slot_bytes.begin() + source.self.slots[0].first, kSlotsEach, kSlotBytes);
  }
  EXPECT_EQ(arriving_bytes(moves_of(view), view.members.back()),
            kClusterSlots / (kSources + 1) * kSlotBytes + 100'000 + kSources - 1);
}

TEST(DeploySlotMoves, continue_to_fill_a_new_shard_but_leave_an_old_one_small) {
  View view = cluster_with({5461, 5461, 4096, 1366});
  EXPECT_TRUE(moves_of(view).empty());
  view.description.filled_shards = 3;
  int arriving = 0;
  for (const Move& move : moves_of(view)) {
    EXPECT_EQ(move.target->shard, 3);
    arriving += operations::count_slots(move.slots);
  }
  EXPECT_EQ(arriving, 4096 - 1366);
}

TEST(DeploySlotMoves, take_only_from_a_shard_that_leaves) {
  View view = cluster_with({8000, 384, 4000, 4000});
  view.description.shards = 3;
  int leaving = 0;
  for (const Move& move : moves_of(view)) {
    EXPECT_EQ(move.source->shard, 3);
    leaving += operations::count_slots(move.slots);
  }
  EXPECT_EQ(leaving, 4000);
}

TEST(DeploySlotMoves, do_not_take_a_shard_that_is_down_for_an_empty_one) {
  EXPECT_EQ(filled_shards(cluster_with({8000, 8384, 0})), 2);
  EXPECT_EQ(filled_shards(cluster_with({8000, 0, 384})), 3);
}

}  // namespace
}  // namespace banyan::deploy
