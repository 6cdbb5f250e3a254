#include "protocols/replication/custody.h"

#include <gtest/gtest.h>

#include "protocols/quorum/lag_floor.h"

namespace banyan::replication {
namespace {

struct CustodyTest : testing::Test {
  void look(Duration later = 0ms) { core.look(view, now += later); }
  bool is_copied(std::int64_t offset) const { return core.why_not_copied(offset).empty(); }
  bool is_secured(std::int64_t offset) const { return core.why_not_secured(offset, 0ms).empty(); }
  void spread_floor(std::int64_t floor) {
    view.floor = floor;
    look(quorum::kTick);
    look(quorum::floor_age_max(view.bound));
  }

  Custody core;
  Custody::View view{.log_end = 100};
  Instant now{1000s};
};

TEST_F(CustodyTest, a_shard_without_replicas_has_nothing_to_wait_for) {
  look();
  EXPECT_TRUE(is_secured(100));
}

TEST_F(CustodyTest, a_replica_that_never_leads_counts_only_if_no_other_could) {
  view.replicas = {{.id = 1, .may_lead = false, .confirmed = 100}};
  look();
  EXPECT_TRUE(is_secured(100));
  view.members = {.all = 2, .working = 1, .successors = 1};
  look();
  EXPECT_EQ(core.why_not_copied(0), "no replica that could be promoted is in sync");
  view.replicas.push_back({.id = 2, .confirmed = 99});
  look();
  EXPECT_TRUE(is_copied(99));
  EXPECT_FALSE(is_copied(100));
}

TEST_F(CustodyTest, without_a_bound_it_waits_for_the_replicas_that_keep_up) {
  view.replicas = {{.id = 1, .confirmed = 100}, {.id = 2, .confirmed = 50}, {.id = 3}};
  look();
  EXPECT_TRUE(is_copied(100));
  EXPECT_FALSE(is_secured(100));
  EXPECT_EQ(core.why_not_secured(100, 800ms), "") << "MIGRATE often has a timeout of one second";
  view.replicas[1].lag = Custody::kPatience;
  look();
  EXPECT_TRUE(is_secured(100));
}

TEST_F(CustodyTest, with_a_bound_a_slow_replica_counts_until_the_voters_know_the_floor) {
  view.bound = 1s;
  view.members = {.all = 2, .working = 2, .successors = 2};
  view.replicas = {{.id = 1, .confirmed = 100}, {.id = 2, .confirmed = 50, .lag = 9s}};
  view.floor = 100;
  look();
  EXPECT_TRUE(is_secured(50));
  look(quorum::floor_age_max(view.bound) - 1ms);
  EXPECT_FALSE(is_secured(100));
  look(1ms);
  EXPECT_TRUE(is_secured(100));
}

TEST_F(CustodyTest, with_a_bound_an_absent_replica_counts_until_the_floor_has_passed_it) {
  view.bound = 1s;
  view.replicas = {{.id = 1, .confirmed = 100}, {.id = 2, .confirmed = 100}};
  look();
  view.log_end = 200;
  view.replicas = {{.id = 1, .confirmed = 200}};
  look();
  view.replicas[0].confirmed = view.log_end = 900;
  spread_floor(200);
  EXPECT_FALSE(is_secured(900)) << "it may have received all 200 bytes";
  spread_floor(201);
  EXPECT_TRUE(is_secured(900));
}

TEST_F(CustodyTest, a_replica_behind_another_one_may_have_reached_any_floor) {
  view.bound = 1s;
  view.members = {.all = 2, .working = 2, .successors = 2};
  view.replicas = {{.id = 1, .confirmed = 100}};
  look();
  view.replicas[0].confirmed = view.log_end = 900;
  spread_floor(800);
  EXPECT_TRUE(is_secured(800));
  EXPECT_FALSE(is_secured(900));
}

}  // namespace
}  // namespace banyan::replication
