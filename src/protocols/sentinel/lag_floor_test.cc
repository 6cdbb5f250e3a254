#include "protocols/sentinel/lag_floor.h"

#include "protocols/sentinel/group_for_test.h"

namespace banyan::sentinel {
namespace {

// This Sentinel starts while the primary is down, so it never hears a floor.
struct ForgottenFloor : GroupForTest {
  ForgottenFloor() {
    for (const char* replica : {"r1", "r2"}) {
      servers[replica].more = "primary_max_lag_ms:1000\r\ndb0:keys=1\r\n";
      servers[replica].is_link_up = false;
      servers[replica].link_down_s = 1;
    }
    kill("p");
  }
  bool promotes(const std::string& host) { return was_sent(host, "SLAVEOF NO ONE"); }
};

TEST_F(ForgottenFloor, two_witnesses_are_enough) {
  kill("r2");
  run_for(10s);
  EXPECT_TRUE(promotes("r1"));
}

TEST_F(ForgottenFloor, with_one_witness_the_most_data_win_over_the_priority) {
  kill("s2");
  servers["r1"].priority = 1;
  servers["r2"].offset = 200;
  run_for(10s);
  EXPECT_TRUE(promotes("r2"));
  EXPECT_FALSE(promotes("r1"));
}

TEST_F(ForgottenFloor, an_absent_replica_is_awaited_until_another_witness_returns) {
  kill("s2");
  kill("r2");
  run_for(10s);
  EXPECT_FALSE(promotes("r1"));
  EXPECT_GT(times_logged("r2:6379 may have more writes"), 0);
  restart_process("s2");
  run_for(10s);
  EXPECT_TRUE(promotes("r1"));
}

TEST_F(ForgottenFloor, a_voter_that_has_restarted_is_no_witness) {
  others["s2"].has_forgotten_floor = true;
  kill("r2");
  run_for(10s);
  EXPECT_FALSE(promotes("r1"));
}

TEST_F(ForgottenFloor, the_primary_is_awaited_if_a_replica_has_restarted_too) {
  kill("s2");
  servers["r2"].more += "replica_only_loaded:1\r\n";
  run_for(10s);
  EXPECT_FALSE(promotes("r1") || promotes("r2"));
  EXPECT_GT(times_logged("p:6379 may have more writes"), 0);
}

TEST_F(ForgottenFloor, a_group_without_the_bound_needs_no_witnesses) {
  servers["r1"].more.clear();
  others["s1"].has_forgotten_floor = true;
  kill("s2");
  kill("r2");
  run_for(10s);
  EXPECT_TRUE(promotes("r1"));
}

}  // namespace
}  // namespace banyan::sentinel
