// Deployments as the survey, the verdict and the activity see them, from the replies of their
// nodes.
#include "programs/dashboard/core/board.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "programs/dashboard/core/watching_for_test.h"

namespace banyan::dashboard {
namespace {

TEST(DashboardBoard, a_server_alone) {
  Watching all("redis://10.0.0.1");
  EXPECT_EQ(all.headline(), "Looking for the servers.");
  all.primary("10.0.0.1:6379");
  EXPECT_EQ(all.headline(), "Serving, but 10.0.0.1 must not fail.");
  all.silent("10.0.0.1:6379");
  EXPECT_EQ(all.headline(), "No server can be reached.");
}

TEST(DashboardBoard, claims_no_service_from_before_its_own_pause) {
  Board board(*client::parse_url("redis://10.0.0.1"));
  board.survey().on_info("10.0.0.1:6379", read_info("role:master\nrun_id:a\n"), 1000);
  (void)board.refresh(60'000, true);
  EXPECT_TRUE(board.deployment().contains("is asking the servers again"));
  board.survey().on_info("10.0.0.1:6379", read_info("role:master\nrun_id:a\n"), 60'001);
  (void)board.refresh(61'000);
  EXPECT_TRUE(board.verdict().headline.starts_with("Serving"));
}

TEST(DashboardBoard, finds_replicas_of_a_primary_and_the_primary_of_a_replica) {
  Watching all("redis://10.0.0.2");
  all.replica("10.0.0.2:6379", "10.0.0.1:6379");
  all.later();
  ASSERT_TRUE(all.survey().nodes().contains("10.0.0.1:6379"));
  all.primary("10.0.0.1:6379", {"10.0.0.2:6379", "10.0.0.3:6379"});
  all.later();
  ASSERT_EQ(all.survey().groups().size(), 1);
  const Group& group = all.survey().groups().begin()->second;
  EXPECT_EQ(group.primary, "10.0.0.1:6379");
  EXPECT_EQ(group.nodes.size(), 3);
  EXPECT_EQ(all.survey().nodes().at("10.0.0.2:6379").behind, 40);
  EXPECT_EQ(all.headline(), "Serving, but 10.0.0.1 must not fail.") << "nothing promotes a replica";
}

TEST(DashboardBoard, a_server_with_two_names_is_one) {
  Watching all("redis://db1");
  all.survey().on_info(
      "db1:6379", read_info("role:slave\nrun_id:a\nmaster_host:h\nmaster_port:1\n"), 1'000'000);
  all.survey().on_info("h:1",
                       read_info("role:master\nrun_id:b\nslave0:ip=10.0.0.1,port=6379,offset=0\n"),
                       1'000'000);
  all.survey().on_info("10.0.0.1:6379",
                       read_info("role:slave\nrun_id:a\nmaster_host:h\nmaster_port:1\n"),
                       1'000'000);
  EXPECT_FALSE(all.survey().nodes().contains("db1:6379"));
  EXPECT_TRUE(all.survey().nodes().contains("10.0.0.1:6379"));
}

class SentinelGroup : public testing::Test {
 protected:
  void SetUp() override {
    look("10.0.0.1:6379", {"10.0.0.2:6379"});
    all.primary("10.0.0.1:6379", {"10.0.0.2:6379"});
    all.replica("10.0.0.2:6379", "10.0.0.1:6379");
  }
  void look(const std::string& primary, const std::vector<std::string>& replicas,
            bool is_down = false) {
    all.watch({"10.0.0.1", "10.0.0.2", "10.0.0.3"}, primary, replicas,
              [&](const std::string&, Watch& its) {
                its.primary.is_down = is_down;
                its.primary.is_reached = !is_down;
              });
  }
  Watching all{"redis+sentinel://10.0.0.1/g"};
};

TEST_F(SentinelGroup, survives_any_machine) {
  EXPECT_EQ(all.headline(), "Serving; any one machine may fail.");
  all.silent("10.0.0.3:26379");
  EXPECT_EQ(all.headline(),
            "Serving, but 10.0.0.3:26379 does not answer, and 10.0.0.1 must not fail.")
      << "one Sentinel would be left";
}

TEST_F(SentinelGroup, does_not_serve_while_its_primary_says_that_it_takes_no_writes) {
  all.survey().on_info("10.0.0.1:6379",
                       read_info("role:master\nwrites_refusal:OOM No room. More\n"), 1'000'000);
  EXPECT_EQ(all.headline(), "g: 10.0.0.1:6379 refuses writes.");
  EXPECT_TRUE(all.has_problem("It reports: OOM No room."));
  all.primary("10.0.0.1:6379", {"10.0.0.2:6379"});
  EXPECT_EQ(all.headline(), "Serving; any one machine may fail.");
}

TEST_F(SentinelGroup, does_not_serve_while_a_redis_cannot_write_its_append_only_file) {
  all.survey().on_info("10.0.0.1:6379", read_info("role:master\naof_last_write_status:err\n"),
                       1'000'000);
  EXPECT_EQ(all.headline(), "g: 10.0.0.1:6379 refuses writes.");
}

TEST_F(SentinelGroup, needs_a_replica_in_step) {
  all.replica("10.0.0.2:6379", "10.0.0.1:6379", false);
  EXPECT_EQ(all.headline(),
            "Serving, but 10.0.0.2:6379 is out of sync, and 10.0.0.1 must not fail.");
  EXPECT_TRUE(all.has_problem("10.0.0.1:6379 has no replica that could take over"));
}

TEST_F(SentinelGroup, slots_are_not_moved_from_a_primary_that_the_sentinels_have_replaced) {
  all.later();
  EXPECT_EQ(all.survey().primary_of("g"), "10.0.0.1:6379");
  all.silent("10.0.0.2:6379");
  look("10.0.0.2:6379", {});
  all.later();
  EXPECT_EQ(all.survey().primary_of("g"), "");
}

TEST_F(SentinelGroup, a_replica_that_was_stopped_and_removed_is_soon_forgotten) {
  all.silent("10.0.0.2:6379");
  all.later(5'000);
  look("10.0.0.1:6379", {});
  all.later();
  EXPECT_FALSE(all.survey().nodes().contains("10.0.0.2:6379"));
}

TEST_F(SentinelGroup, a_failover_is_told) {
  all.later();
  all.silent("10.0.0.1:6379");
  EXPECT_EQ(all.headline(), "g: 10.0.0.1:6379 cannot be reached from here.");
  look("10.0.0.1:6379", {"10.0.0.2:6379"}, true);
  EXPECT_EQ(all.headline(), "g: no primary is available.");
  all.primary("10.0.0.2:6379");
  look("10.0.0.2:6379", {"10.0.0.1:6379"});
  const std::string events = all.later();
  EXPECT_NE(events.find("10.0.0.2:6379 is the new primary, in the place of 10.0.0.1:6379"),
            std::string::npos);
  EXPECT_EQ(all.headline(),
            "Serving, but 10.0.0.1:6379 does not answer, and 10.0.0.2 must not fail.");
  all.replica("10.0.0.1:6379", "10.0.0.2:6379");
  EXPECT_EQ(all.headline(), "Serving; any one machine may fail.");
  EXPECT_NE(all.board().activity().find("10.0.0.1:6379 is back"), std::string::npos);
}

constexpr const char* kCluster =
    "a 10.0.0.1:1@2 myself,master - 0 0 1 connected 0-5000\n"
    "b 10.0.0.2:1@2 master - 0 0 2 connected 5001-10000\n"
    "c 10.0.0.3:1@2 master - 0 0 3 connected 10001-16383\n"
    "d 10.0.0.2:2@2 slave a 0 0 1 connected\n"
    "e 10.0.0.3:2@2 slave b 0 0 2 connected\n"
    "f 10.0.0.1:2@2 slave c 0 0 3 connected\n";

TEST(DashboardBoard, a_cluster) {
  Watching all("redis+cluster://10.0.0.1:1");
  all.primary("10.0.0.1:1");
  EXPECT_EQ(all.headline(), "Looking for the servers.") << "no map yet";
  all.map("10.0.0.1:1", kCluster);
  all.primary("10.0.0.2:1");
  all.primary("10.0.0.3:1");
  all.replica("10.0.0.2:2", "10.0.0.1:1");
  all.replica("10.0.0.3:2", "10.0.0.2:1");
  all.replica("10.0.0.1:2", "10.0.0.3:1");
  EXPECT_EQ(all.headline(), "Serving; any one machine may fail.");
  EXPECT_EQ(all.survey().groups().size(), 3);

  all.silent("10.0.0.1:1");
  all.primary("10.0.0.2:2");
  all.map("10.0.0.2:1",
          "a 10.0.0.1:1@2 master,fail - 0 0 1 disconnected\n"
          "b 10.0.0.2:1@2 myself,master - 0 0 2 connected 5001-10000\n"
          "c 10.0.0.3:1@2 master - 0 0 3 connected 10001-16383\n"
          "d 10.0.0.2:2@2 master - 0 0 4 connected 0-5000\n");
  EXPECT_EQ(all.headline(), "Serving, but 10.0.0.1:1 does not answer, and 10.0.0.2 must not fail.");
  EXPECT_TRUE(all.has_problem("If 10.0.0.2 failed, "));
}

TEST(DashboardBoard, a_stranger_at_the_old_address_of_a_member_does_not_serve_its_shard) {
  Watching all("redis+cluster://10.0.0.1:1");
  all.map("10.0.0.1:1", kCluster);
  for (const char* address : {"10.0.0.1:1", "10.0.0.2:1", "10.0.0.3:1"}) all.primary(address);
  all.replica("10.0.0.2:2", "10.0.0.1:1");
  all.later();
  // The replica has won the slots, but its voters do not let it lead yet.
  const std::string others =
      "b 10.0.0.2:1@2 myself,master - 0 0 2 connected 5001-10000\n"
      "c 10.0.0.3:1@2 master - 0 0 3 connected 10001-16383\n"
      "d 10.0.0.2:2@2 master - 0 0 4 connected 0-5000\n";
  for (const char* old : {"a 10.0.0.1:1@2 master,fail - 0 0 1 disconnected\n",
                          "a 10.0.0.9:1@2 slave d 0 0 4 connected\n"}) {
    all.map("10.0.0.2:1", others + old);
    all.primary("10.0.0.1:1");
    EXPECT_EQ(all.headline(),
              "5001 of 16384 slots are not served. Slots 0-5000: no primary is available.")
        << old;
  }
}

TEST(DashboardBoard, cut_off_from_half_of_a_cluster_it_calls_none_down) {
  Watching all("redis+cluster://10.0.0.1:1");
  all.map("10.0.0.1:1", kCluster);
  for (const char* address : {"10.0.0.1:1", "10.0.0.2:1", "10.0.0.3:1"}) all.primary(address);
  for (const char* address : {"10.0.0.1:2", "10.0.0.2:2", "10.0.0.3:2"})
    all.replica(address, "10.0.0.1:1");
  for (const char* address : {"10.0.0.2:1", "10.0.0.2:2", "10.0.0.3:1"}) all.silent(address);
  EXPECT_EQ(all.headline(), "Only 3 of 6 nodes can be reached from here.");
  EXPECT_EQ(judge(all.survey()).level, Level::warn);
  EXPECT_EQ(all.board().deployment().find(R"("state":"down")"), std::string::npos);
}

TEST(DashboardBoard, a_replica_that_announces_another_address_has_a_lag) {
  Watching all("redis+cluster://10.0.0.1:1");
  all.map("10.0.0.1:1", kCluster);
  all.set_fields("10.0.0.1:1", "slave0:ip=172.17.0.5,port=2,offset=60,lag_ms=700,delay_ms=3\n");
  all.primary("10.0.0.1:1");
  EXPECT_EQ(all.survey().nodes().at("10.0.0.2:2").lag_ms, 3);
}

TEST(DashboardBoard, a_cluster_that_lacks_slots) {
  Watching all("redis+cluster://10.0.0.1:1");
  for (const char* address : {"10.0.0.1:1", "10.0.0.2:1", "10.0.0.3:1"}) {
    all.map("10.0.0.1:1", kCluster);
    all.primary(address);
  }
  std::string holed = kCluster;
  holed.replace(holed.find("10001-16383"), 11, "10001-12000 12003-16383");
  all.map("10.0.0.1:1", holed);
  EXPECT_EQ(all.headline(), "2 of 16384 slots are not served. Slots 12001-12002 have no owner.");
  all.map("10.0.0.1:1", kCluster);
  all.silent("10.0.0.2:1");
  EXPECT_EQ(all.headline(), "Slots 5001-10000: 10.0.0.2:1 cannot be reached from here.");
}

TEST(DashboardBoard, a_node_that_left_the_cluster_is_forgotten) {
  Watching all("redis+cluster://10.0.0.1:1");
  all.primary("10.0.0.1:1");
  all.map("10.0.0.1:1", kCluster);
  EXPECT_NE(all.later().find("10.0.0.3:2"), std::string::npos);
  const std::string smaller = std::string(kCluster).substr(0, std::string(kCluster).find("e 10"));
  all.later(70'000);
  all.map("10.0.0.1:1", smaller);
  EXPECT_NE(all.later().find(R"("gone":["10.0.0.1:2","10.0.0.3:2"])"), std::string::npos);
}

TEST(DashboardBoard, the_old_addresses_of_nodes_are_soon_forgotten) {
  Watching all("redis+cluster://10.0.0.1:1");
  all.primary("10.0.0.1:1");
  all.map("10.0.0.1:1", kCluster);
  std::string moved = kCluster;
  for (const char* old : {"10.0.0.3:1", "10.0.0.3:2"}) {
    all.silent(old);
    moved.replace(moved.find(old), 8, "10.0.0.9");
  }
  all.later(5'000);
  all.map("10.0.0.1:1", moved);
  all.later();
  EXPECT_EQ(all.survey().nodes().size(), 6);
  EXPECT_FALSE(all.survey().nodes().contains("10.0.0.3:1"));
}

TEST(DashboardBoard, a_given_name_is_tried_again_while_no_node_answers) {
  Watching all("redis+cluster://db1:1");
  all.survey().on_info("db1:1", read_info("role:master\nrun_id:10.0.0.1:1\n"), 1'000'000);
  all.map("db1:1", kCluster);
  all.primary("10.0.0.1:1");
  all.later();
  ASSERT_FALSE(all.survey().nodes().contains("db1:1"));
  all.silent("10.0.0.1:1");
  all.later();
  EXPECT_TRUE(all.survey().nodes().contains("db1:1"));
  all.primary("10.0.0.1:1");
  all.later();
  EXPECT_FALSE(all.survey().nodes().contains("db1:1"));
}

TEST(DashboardBoard, tells_only_what_changes) {
  Watching all("redis://10.0.0.1");
  all.primary("10.0.0.1:6379", {"10.0.0.2:6379"});
  EXPECT_NE(all.later(), "");
  EXPECT_EQ(all.later(), "");
  all.replica("10.0.0.2:6379", "10.0.0.1:6379");
  const std::string change = all.later();
  EXPECT_NE(change.find(R"("address":"10.0.0.2:6379")"), std::string::npos);
  EXPECT_EQ(change.find(R"("address":"10.0.0.1:6379")"), std::string::npos);
}

}  // namespace
}  // namespace banyan::dashboard
