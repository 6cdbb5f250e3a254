#include "protocols/sentinel/lease.h"

#include "protocols/sentinel/group_for_test.h"

namespace banyan::sentinel {
namespace {

struct LeaseTest : GroupForTest {
  // All servers are Banyan servers, and want leases of this length.
  void begin(std::int64_t lease_ms) {
    for (auto& [host, server] : servers) server.lease_ms = lease_ms;
    run_for(5s);
  }
  // The stamps that a server got back since `from`; 0: no lease.
  std::vector<std::int64_t> stamps(const std::string& host, std::size_t from = 0) const {
    std::vector<std::int64_t> result;
    for (const auto& [to, line] : std::span(commands).subspan(from))
      if (to == host && line.starts_with("LEASE " + id('m')))
        result.push_back(std::stoll(line.substr(line.rfind(' ') + 1)));
    return result;
  }
  std::int64_t leases(const std::string& host, std::size_t from = 0) const {
    return std::ranges::count_if(stamps(host, from), [](std::int64_t stamp) { return stamp != 0; });
  }
  void ask_for_vote(Epoch epoch) {
    tell(Asked{.question = 1, .primary = {"p", 6379}, .epoch = epoch, .candidate = id('a')});
  }
};

TEST_F(LeaseTest, servers_of_others_hear_nothing_of_it) {
  run_for(5s);
  EXPECT_FALSE(was_sent("p", "LEASE"));
}

TEST_F(LeaseTest, the_primary_gets_five_in_a_length_each_with_a_stamp_of_its_own) {
  begin(1000);
  const std::size_t before = commands.size();
  run_for(10s);
  const std::vector<std::int64_t> got = stamps("p", before);
  EXPECT_NEAR(static_cast<double>(got.size()), 50, 2);
  EXPECT_EQ(std::set(got.begin(), got.end()).size(), got.size());
  EXPECT_EQ(leases("p", before), std::ssize(got));
  EXPECT_EQ(leases("r1"), 0);
  EXPECT_TRUE(was_sent("p", "LEASE " + id('m') + " 3 "));
}

TEST_F(LeaseTest, a_sentinel_that_knows_no_others_does_not_pass_for_a_majority) {
  begin(1000);
  tell([&](Actions& out) { (void)core.reset("g", now, out); });
  const std::size_t before = commands.size();
  run_for(500ms);
  ASSERT_TRUE(group().sentinels.empty());
  ASSERT_FALSE(stamps("p", before).empty());
  EXPECT_FALSE(was_sent("p", "LEASE " + id('m') + " 1 "));
}

TEST_F(LeaseTest, a_primary_that_was_just_met_gets_none_until_others_could_object) {
  for (auto& [host, server] : servers) server.lease_ms = 1000;
  run_for(200ms);
  EXPECT_EQ(leases("p"), 0);
  run_for(500ms);
  EXPECT_GT(leases("p"), 0);
}

TEST_F(LeaseTest, a_replica_that_connects_soon_after_the_first_lease_is_found_soon) {
  for (auto& [host, server] : servers) server.lease_ms = 1000;
  run_for(2s);
  servers["p"].more = "slave0:ip=r3,port=6379,state=online\r\n";
  run_for(1500ms);
  EXPECT_EQ(group().replicas.size(), 3U);
}

TEST_F(LeaseTest, a_server_without_leases_is_asked_now_and_then) {
  begin(0);
  EXPECT_EQ(leases("p"), 0);
  EXPECT_LE(stamps("p").size(), 6U);
  servers["p"].lease_ms = 500;
  run_for(3s);
  EXPECT_GT(leases("p"), 10);
}

TEST_F(LeaseTest, it_does_not_report_the_holder_of_its_lease_as_down) {
  begin(4000);  // more than down-after
  silent.insert("p");
  run_for(3500ms);
  EXPECT_FALSE(heard("+sdown"));
  ask_for_vote(Epoch{5});
  EXPECT_FALSE(answers.back().is_down) << "a leader elected by this must not promote a replica";
  run_for(1500ms);
  EXPECT_TRUE(heard("+sdown"));
  ask_for_vote(Epoch{6});
  EXPECT_TRUE(answers.back().is_down);
}

TEST_F(LeaseTest, a_process_that_has_ended_binds_no_sentinel) {
  begin(9000);
  end_process("p");
  run_for(1s);
  EXPECT_NE(group().current_primary().host, "p");
  EXPECT_GT(leases(group().current_primary().host), 0) << "the new one need not wait either";
}

TEST_F(LeaseTest, a_tcp_proxy_that_ends_does_not_end_the_lease) {
  servers["p"].is_behind_proxy = true;
  begin(4000);
  end_process("p");
  run_for(3s);
  EXPECT_FALSE(heard("+sdown"));
  run_for(2s);
  EXPECT_NE(group().current_primary().host, "p");
}

TEST_F(LeaseTest, a_firewall_that_resets_connections_does_not_end_the_lease) {
  begin(4000);
  refusing = unreachable = {"p"};
  break_links("p", false);
  run_for(3s);
  EXPECT_FALSE(heard("+sdown"));
  run_for(2s);
  EXPECT_TRUE(heard("+sdown"));
}

TEST_F(LeaseTest, a_restart_forgets_no_lease) {
  begin(4000);
  core = Sentinel(core.configuration(), 1, now);
  links.clear();
  silent.insert("p");
  run_for(3500ms);
  EXPECT_FALSE(heard("+sdown"));
  EXPECT_EQ(leases("p", commands.size()), 0);
  run_for(2s);
  EXPECT_TRUE(heard("+sdown"));
}

TEST_F(LeaseTest, a_length_is_on_disk_before_the_first_lease) {
  stores = false;
  begin(1000);
  EXPECT_EQ(leases("p"), 0);
  stores = true;
  for (int i = 0; i < 2; ++i) tell(Stored{writes.back(), true});
  run_for(1s);
  EXPECT_GT(leases("p"), 0);
}

TEST_F(LeaseTest, votes_of_sentinels_bound_to_the_primary_do_not_replace_it) {
  others["s1"].says_down = others["s2"].says_down = false;
  tell([&](Actions& out) {
    const GroupOption alone{"quorum", {"1"}};
    ASSERT_TRUE(core.set("g", std::span(&alone, 1), now, out));
  });
  begin(500);
  silent.insert("p");
  run_for(5s);
  EXPECT_TRUE(heard("+try-failover"));
  EXPECT_FALSE(heard("+elected-leader"));
  others["s1"].says_down = true;
  run_for(10s);
  EXPECT_TRUE(heard("+elected-leader"));
}

TEST_F(LeaseTest, a_sentinel_that_turned_gives_the_old_primary_no_lease_for_a_while) {
  others["s1"].says_down = others["s2"].says_down = false;
  begin(500);
  silent.insert("p");
  run_for(3s);
  ask_for_vote(Epoch{5});
  ASSERT_TRUE(answers.back().is_down);
  silent.clear();
  kill("p");
  unreachable.clear();
  const std::size_t before = commands.size();
  run_for(kTurnedFor - 500ms);
  EXPECT_FALSE(group().primary.is_down());
  EXPECT_EQ(leases("p", before), 0);
  run_for(2s);
  EXPECT_GT(leases("p", before), 0);
}

TEST_F(LeaseTest, after_an_order_the_new_one_gets_leases_when_the_old_one_needs_none) {
  begin(9000);
  tell([&](Actions& out) { ASSERT_TRUE(core.fail_over("g", Manner::forced, now, out)); });
  servers["p"].lease_ms = 0;  // as a replica says
  run_for(2s);
  const std::string next = group().primary.address.host;
  EXPECT_NE(next, "p");
  EXPECT_GT(leases(next), 0);
}

}  // namespace
}  // namespace banyan::sentinel
