// The headline says that a machine or a zone may fail only if a failover would succeed.
#include "programs/dashboard/core/resilience.h"

#include <gtest/gtest.h>

#include "programs/dashboard/core/watching_for_test.h"

namespace banyan::dashboard {
namespace {

constexpr const char* kAnyMachine = "Serving; any one machine may fail.";
constexpr const char* kNotTheFirst = "Serving, but 10.0.0.1 must not fail.";

std::string server_on(int machine) { return fmt::format("10.0.0.{}:6379", machine); }

// A primary on 10.0.0.1, replicas on the next machines, and three Sentinels.
struct DashboardResilience : testing::Test {
  std::string headline() {
    all.watched({{"ip", "10.0.0.1", "port", "6379", "flags", "master", "quorum", quorum}}, false);
    for (const char* host : sentinels) {
      all.watched({{"ip", host, "port", "26379"}}, true);
      all.sentinel(fmt::format("{}:26379", host));
    }
    std::vector<std::string> addresses;
    for (int i = 2; i <= 1 + replicas; ++i) addresses.push_back(server_on(i));
    all.primary(server_on(1), addresses);
    for (const std::string& address : addresses) all.replica(address, server_on(1));
    return all.headline();
  }
  void make_voters(int count) {
    std::string members = server_on(1);
    for (int i = 2; i <= count; ++i) members += " " + server_on(i);
    for (int i = 1; i <= 1 + replicas; ++i)
      all.set_fields(server_on(i), fmt::format("quorum_state:x\nquorum_self:{}\nquorum_members:{}\n"
                                               "quorum_complete:1\n",
                                               i <= count ? server_on(i) : "", members));
  }

  Watching all{"redis+sentinel://10.0.0.1/g"};
  std::vector<const char*> sentinels = {"10.0.0.1", "10.0.0.2", "10.0.0.3"};
  std::string quorum = "2";
  int replicas = 1;
};

TEST_F(DashboardResilience, a_replica_with_priority_0_is_no_successor) {
  EXPECT_EQ(headline(), kAnyMachine);
  all.set_fields(server_on(2), "slave_priority:0\n");
  EXPECT_EQ(headline(), kNotTheFirst);
  EXPECT_TRUE(all.has_problem("10.0.0.2:6379 has replica-priority 0."));
}

TEST_F(DashboardResilience, the_replica_of_a_replica_is_no_successor) {
  all.set_fields(server_on(2), "slave_priority:0\nslave0:ip=10.0.0.3,port=6379,offset=0\n");
  headline();
  all.replica(server_on(3), server_on(2));
  EXPECT_EQ(headline(), kNotTheFirst);
}

TEST_F(DashboardResilience, the_sentinels_that_are_left_must_reach_their_quorum) {
  quorum = "3";
  EXPECT_EQ(headline(), kNotTheFirst);
}

TEST_F(DashboardResilience, a_primary_that_needs_a_replica_needs_one_after_the_failure_too) {
  all.set_fields(server_on(1), "min_slaves_good_slaves:1\n");
  EXPECT_EQ(headline(), "Serving, but 10.0.0.1 and 10.0.0.2 must not fail.");
  replicas = 2;
  EXPECT_EQ(headline(), kAnyMachine);
}

TEST_F(DashboardResilience, a_primary_with_a_lease_needs_most_of_its_sentinels) {
  sentinels = {"10.0.0.1", "10.0.0.3", "10.0.0.4"};
  all.set_fields(server_on(1), "primary_lease_state:leading\n");
  EXPECT_EQ(headline(), kAnyMachine);
  all.silent("10.0.0.4:26379");
  EXPECT_EQ(all.headline(), "Serving, but 10.0.0.1 and 10.0.0.3 must not fail.");
}

TEST_F(DashboardResilience, a_majority_of_the_voters_must_be_left) {
  replicas = 2;
  make_voters(2);
  EXPECT_EQ(headline(), "Serving, but 10.0.0.1 and 10.0.0.2 must not fail.");
  make_voters(3);
  EXPECT_EQ(headline(), kAnyMachine);
  all.silent(server_on(3));
  EXPECT_EQ(all.headline(), "Serving, but 10.0.0.1 and 10.0.0.2 must not fail.");
}

TEST_F(DashboardResilience, a_zone_that_has_both_copies_must_not_fail) {
  all.set_fields(server_on(1), "availability_zone:a\n");
  all.set_fields(server_on(2), "availability_zone:a\n");
  EXPECT_EQ(headline(), kAnyMachine) << "one zone is no promise about zones";
  all.set_fields("10.0.0.3:26379", "availability_zone:c\n");
  EXPECT_EQ(headline(), "Serving, but zone a must not fail.");
  all.set_fields(server_on(2), "availability_zone:b\n");
  EXPECT_EQ(headline(), "Serving; any one machine or zone may fail.");
  all.set_fields("10.0.0.3:26379", "");
  EXPECT_EQ(headline(), kAnyMachine) << "the zone of one Sentinel is not known";
}

TEST_F(DashboardResilience, clients_need_a_proxy) {
  using State = ProxyView::State;
  const auto with = [this](State first, State second) {
    all.set_proxies({{"10.0.0.8:6380", first}, {"10.0.0.9:6380", second}});
    return headline();
  };
  EXPECT_EQ(with(State::waiting, State::waiting), kAnyMachine);
  EXPECT_EQ(with(State::up, State::up), kAnyMachine);
  EXPECT_EQ(with(State::up, State::draining), "Serving, but 10.0.0.8 must not fail.");
  EXPECT_EQ(with(State::down, State::draining), "No proxy is offered to new clients.");
  EXPECT_EQ(with(State::down, State::down), "No proxy answers.");
  EXPECT_EQ(all.board().assessment().level, Level::bad);
}

TEST_F(DashboardResilience, a_site_without_a_link_is_in_the_headline) {
  all.set_fields(server_on(1), "active_site:east\nactive_peer0:name=west,state=online,lag_ms=3\n");
  EXPECT_EQ(headline(), kAnyMachine);
  all.set_fields(server_on(1), "active_site:east\nactive_peer0:name=west,state=down,lag_ms=9\n");
  EXPECT_EQ(headline(), "Serving, but there is no link to site west.");
}

TEST_F(DashboardResilience, a_second_primary_that_takes_writes_is_in_the_headline) {
  replicas = 2;
  EXPECT_EQ(headline(), kAnyMachine);
  all.primary(server_on(3));
  EXPECT_EQ(all.headline(), "Serving, but g has two primaries.");
}

TEST_F(DashboardResilience, a_group_that_the_sentinel_does_not_know_is_an_outage) {
  all.sentinel("10.0.0.1:26379");
  EXPECT_EQ(all.headline(), "Looking for the servers.");
  all.survey().on_refusal("10.0.0.1:26379", "ERR No such master with that name");
  EXPECT_EQ(all.headline(), "The servers cannot be found.");
  EXPECT_FALSE(all.board().assessment().is_searching);
}

TEST_F(DashboardResilience, a_redis_that_refuses_writes_does_not_serve) {
  const std::string full = "used_memory:120\nmaxmemory:100\nmaxmemory_policy:noeviction\n";
  for (const std::string& fields :
       {full, std::string("min_slaves_good_slaves:0\n"),
        std::string("rdb_last_bgsave_status:err\nerrorstat_MISCONF:count=1\n")}) {
    all.set_fields(server_on(1), fields);
    EXPECT_EQ(headline(), "g: 10.0.0.1:6379 refuses writes.") << fields;
  }
  for (const std::string& fields :
       {full + "mem_not_counted_for_evict:30\n", full + "serves_writes:1\n",
        std::string("rdb_last_bgsave_status:err\n")}) {
    all.set_fields(server_on(1), fields);
    EXPECT_EQ(headline(), kAnyMachine) << fields;
  }
}

TEST(DashboardResilienceOfClusters, voters_need_no_majority_of_the_primaries) {
  for (const bool has_voters : {false, true}) {
    Watching all("redis+cluster://10.0.0.1:6379");
    all.map(server_on(1),
            "a 10.0.0.1:6379@2 myself,master - 0 0 1 connected 0-16383\n"
            "b 10.0.0.2:6379@2 slave a 0 0 1 connected\n"
            "c 10.0.0.3:6379@2 slave a 0 0 1 connected\n");
    for (int i = 1; i <= 3 && has_voters; ++i)
      all.set_fields(server_on(i), fmt::format("quorum_state:x\nquorum_self:{:c}\n"
                                               "quorum_members:a b c\nquorum_complete:1\n",
                                               'a' + i - 1));
    all.primary(server_on(1));
    for (const int i : {2, 3}) all.replica(server_on(i), server_on(1));
    EXPECT_EQ(all.headline(), has_voters ? kAnyMachine : kNotTheFirst);
  }
}

TEST(DashboardResilienceOfClusters, a_replica_that_never_stands_is_no_successor) {
  Watching all("redis+cluster://10.0.0.1:1");
  all.map("10.0.0.1:1",
          "a 10.0.0.1:1@2 myself,master - 0 0 1 connected 0-5000\n"
          "b 10.0.0.2:1@2 master - 0 0 2 connected 5001-10000\n"
          "c 10.0.0.3:1@2 master - 0 0 3 connected 10001-16383\n"
          "d 10.0.0.4:1@2 slave,nofailover a 0 0 1 connected\n"
          "e 10.0.0.4:2@2 slave b 0 0 2 connected\n"
          "f 10.0.0.4:3@2 slave c 0 0 3 connected\n");
  for (int i = 1; i <= 3; ++i) {
    all.primary(fmt::format("10.0.0.{}:1", i));
    all.replica(fmt::format("10.0.0.4:{}", i), fmt::format("10.0.0.{}:1", i));
  }
  EXPECT_EQ(all.headline(), kNotTheFirst);
}

TEST(DashboardResilienceAtTheStart, a_primary_that_was_not_asked_yet_is_no_outage) {
  Watching all("redis://10.0.0.2");
  all.replica(server_on(2), server_on(1), false);
  EXPECT_EQ(all.headline(), "Looking for the servers.");
  EXPECT_TRUE(all.board().assessment().is_searching);
  all.silent(server_on(1));
  all.later();
  EXPECT_EQ(all.board().assessment().level, Level::bad);
}

}  // namespace
}  // namespace banyan::dashboard
