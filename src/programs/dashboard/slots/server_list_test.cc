// The servers that the map lists for a group that was given by the address of its primary.
#include "programs/dashboard/slots/server_list.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "client/url.h"

namespace banyan::dashboard::slots {
namespace {

struct DashboardServerList : testing::Test {
  DashboardServerList() { publish("a:1"); }

  void publish(const std::string& servers) {
    survey.on_slot_map({.version = 1,
                        .groups = {{"a:1", "redis://" + servers}},
                        .owners = std::vector<std::uint32_t>(1024),
                        .closed = std::vector<bool>(1024)});
  }
  void primary(const std::string& host, const std::string& replica = "") {
    const std::string line = "slave0:ip=" + replica + ",port=1,state=online,offset=0,lag=0\n";
    survey.on_info(host + ":1",
                   read_info("role:master\nrun_id:" + host + "\n" + (replica.empty() ? "" : line)),
                   now);
  }
  void replica(const std::string& host, const std::string& of) {
    survey.on_info(
        host + ":1",
        read_info(fmt::format("role:slave\nrun_id:{}\nmaster_host:{}\nmaster_port:1\n", host, of)),
        now);
  }
  // Publishes and returns the list. Then five seconds pass.
  std::string list() {
    survey.conclude(now);
    std::string servers = fmt::format("{}", fmt::join(servers_to_list(survey, "a:1"), ","));
    publish(servers);
    now += 5'000;
    return servers;
  }
  void add_replica() {
    primary("a", "b");
    replica("b", "a");
    ASSERT_EQ(list(), "a:1,b:1");
  }

  Survey survey{[] {
    client::Deployment servers = *client::parse_url("redis://a:1");
    servers.slots = 1024;
    return servers;
  }()};
  UnixMs now = 1'000'000;
};

TEST_F(DashboardServerList, stays_the_same_through_a_handover) {
  add_replica();
  primary("b");
  EXPECT_EQ(list(), "a:1,b:1");
  replica("a", "b");
  EXPECT_EQ(list(), "a:1,b:1");
  EXPECT_EQ(survey.primary_of("a:1"), "b:1");
}

TEST_F(DashboardServerList, takes_a_replaced_primary_back_only_as_a_replica) {
  add_replica();
  survey.on_failure("a:1", "refused", now);
  EXPECT_EQ(list(), "a:1,b:1");
  primary("b");
  EXPECT_EQ(list(), "b:1");
  primary("a");
  survey.on_failure("b:1", "refused", now);
  EXPECT_EQ(list(), "b:1");
  EXPECT_EQ(survey.primary_of("a:1"), "");
  primary("b");
  replica("a", "b");
  EXPECT_EQ(list(), "b:1,a:1");
}

TEST_F(DashboardServerList, drops_a_replica_that_was_detached) {
  add_replica();
  primary("b");
  (void)list();
  primary("b");
  EXPECT_EQ(list(), "a:1");
  EXPECT_EQ(survey.primary_of("a:1"), "a:1");
}

TEST_F(DashboardServerList, drops_a_running_primary_once_the_sentinels_name_its_successor) {
  add_replica();
  survey.on_hello("s,1,id,0,shop,a,1,0", now);
  survey.on_info("s:1", read_info("redis_mode:sentinel\n"), now);
  const auto name_primary = [this](const std::string& host) {
    survey.on_report("s:1", {.watches = {{"shop", {.primary = {.address = host + ":1"}}}}}, now);
  };
  name_primary("a");
  primary("b");
  EXPECT_EQ(list(), "a:1,b:1");
  name_primary("b");
  EXPECT_EQ(list(), "b:1");
  EXPECT_EQ(survey.primary_of("a:1"), "b:1");
}

TEST_F(DashboardServerList, keeps_the_address_that_was_typed_for_a_server_with_two) {
  primary("a", "b");
  replica("b", "other");
  survey.on_info("other:1", read_info("role:master\nrun_id:a\n"), now);
  EXPECT_EQ(list(), "a:1,b:1");
  EXPECT_EQ(survey.primary_of("a:1"), "other:1");
}

}  // namespace
}  // namespace banyan::dashboard::slots
