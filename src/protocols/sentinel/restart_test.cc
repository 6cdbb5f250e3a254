// Members that restart: with files that take long to load, as replicas, or with restored data.
#include "protocols/sentinel/histories_for_test.h"

namespace banyan::sentinel {
namespace {

struct RestartTest : HistoriesTest {
  static constexpr const char* kLoading = "loading:1\r\n";
  static constexpr const char* kAsking = "primary_lease_state:asking\r\n";
  const std::string restored =
      std::string(kKeys) + "primary_tenure:ordered\r\nprimary_restored:1\r\n";
  const std::string second = history('a', '2', 1);

  RestartTest() {
    for (auto& [host, server] : servers) server.lease_ms = 1000;
    begin_with_histories();
  }
  void restart(const std::string& host, const std::string& replid, const std::string& more) {
    servers[host] = {.is_replica = false,
                     .replid = replid,
                     .run_id = "new " + host,
                     .more = more,
                     .lease_ms = 1000};
    commands.clear();
    break_links(host);
  }
  void begin_load(const std::string& host) { restart(host, history('f', 'f'), kLoading); }
  void end_load(const std::string& host, std::int64_t end) {
    Server& server = servers[host];
    server.is_replica = true;
    server.is_link_up = false;
    server.replid = first;
    server.lease_ms = 0;
    server.more = told(end, first, 0, "settled") + kOnlyLoaded;
  }
  void restart_primary(std::int64_t end) {
    restart("p", second, told(end, second, 0, "restarted") + kAsking);
  }
  bool has_lease() const {
    return std::ranges::any_of(commands, [](const auto& each) {
      return each.first == "p" && each.second.starts_with("LEASE m") &&
             !each.second.ends_with(" 0");
    });
  }
};

TEST_F(RestartTest, a_restored_primary_leads_with_data_of_any_group) {
  restart("p", history('b', '2'), restored + kAsking);
  begin_load("r1");
  speak_for(30s);
  EXPECT_TRUE(has_lease());
  end_load("r1", 500);
  speak_for(30s);
  EXPECT_FALSE(heard("+stranger") || heard("+sdown"));
}

TEST_F(RestartTest, a_restored_server_has_no_rights_in_a_replicas_place) {
  restart("r1", history('b', '2'), restored);
  speak_for(2s);
  EXPECT_TRUE(heard("+stranger"));
  servers["r1"].replid = second;
  servers["r1"].more = told(100, second, 0, "ordered") + restored + kOffset;
  end_process("r2");
  end_process("p");
  speak_for(group().settings.failover_timeout - 1s);
  EXPECT_EQ(group().current_primary().host, "p");
}

TEST_F(RestartTest, the_first_lease_waits_for_a_member_that_loads) {
  begin_load("r1");
  restart_primary(500);
  speak_for(600s);
  EXPECT_FALSE(has_lease() || heard("+sdown"));
  EXPECT_EQ(times_logged("r1:6379 is loading"), 1);
  end_load("r1", 500);
  speak_for(2s);
  EXPECT_TRUE(has_lease());
}

TEST_F(RestartTest, a_replica_that_a_waiting_primary_has_refused_for_long_can_replace_it) {
  begin_load("r1");
  restart("p", second, told(500, second, 0, "restarted") + "primary_waits_for_loading:r1:6379\r\n");
  servers["p"].lease_ms = 0;
  servers["r2"].link_down_s = 600;
  speak_for(600s);
  EXPECT_FALSE(heard("+sdown"));
  end_process("p");
  speak_for(2s);
  EXPECT_EQ(group().current_primary().host, "r2");
}

TEST_F(RestartTest, the_wait_ends_when_that_member_is_down) {
  begin_load("r1");
  restart_primary(500);
  speak_for(5s);
  silent.insert("r1");
  speak_for(4s);
  EXPECT_TRUE(has_lease());
}

TEST_F(RestartTest, nothing_waits_for_a_member_that_cannot_be_promoted) {
  servers["r1"].priority = 0;
  speak_for(11s);
  begin_load("r1");
  restart_primary(500);
  speak_for(1s);
  EXPECT_TRUE(has_lease());
}

TEST_F(RestartTest, a_primary_that_has_led_keeps_its_leases_although_it_has_taken_no_write) {
  begin_load("r1");
  restart("p", second, told(500, second, 0, "restarted") + "primary_lease_state:leading\r\n");
  speak_for(1s);
  EXPECT_TRUE(has_lease());
}

TEST_F(RestartTest, the_member_that_loads_longest_leads_if_it_has_the_most) {
  begin_load("r1");
  begin_load("r2");
  restart_primary(300);
  end_load("r2", 400);
  speak_for(600s);
  EXPECT_EQ(group().current_primary().host, "p");
  end_load("r1", 500);
  speak_for(10s);
  EXPECT_EQ(group().current_primary().host, "r1");
  EXPECT_FALSE(has_lease());
}

TEST_F(RestartTest, a_replica_that_was_in_sync_is_promoted_while_another_one_loads) {
  begin_load("r1");
  speak_for(2s);
  end_process("p");
  run_for(400ms);
  EXPECT_EQ(group().current_primary().host, "r2");
}

TEST_F(RestartTest, a_group_of_replicas_gets_a_primary_as_soon_as_all_have_loaded) {
  const GroupOption patience{"down-after-milliseconds", {"default"}};
  tell([&](Actions& out) { EXPECT_TRUE(core.set("g", std::span(&patience, 1), now, out)); });
  for (const char* host : {"p", "r1", "r2"}) begin_load(host);
  end_load("p", 400);
  servers["p"].follows = "r1";
  end_load("r2", 400);
  speak_for(10s);
  EXPECT_FALSE(heard("+sdown"));
  end_load("r1", 500);
  speak_for(3s);
  EXPECT_EQ(group().current_primary().host, "r1");
}

}  // namespace
}  // namespace banyan::sentinel
