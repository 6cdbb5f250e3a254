#include "protocols/sentinel/group_for_test.h"

namespace banyan::sentinel {
namespace {

struct LinkChecks : GroupForTest {
  const std::string& cause() const { return group().primary.health.error.cause(); }
};

TEST_F(LinkChecks, a_closed_connection_that_can_be_opened_again_is_no_failure) {
  run_for(3s);
  break_links("p");
  run_for(3s);
  EXPECT_EQ(times_logged("The link to"), 0);
}

TEST_F(LinkChecks, a_silent_peer_is_logged_once_and_so_is_its_return) {
  run_for(3s);
  silent.insert("r1");
  run_for(40s);
  EXPECT_EQ(group().replicas.front().health.error.cause(), kReplyTimedOut);
  EXPECT_EQ(times_logged("The link to the replica r1:6379 of the group g fails"), 1);
  wake("r1");
  run_for(3s);
  EXPECT_FALSE(group().replicas.front().health.error.is_set());
  EXPECT_EQ(times_logged("r1:6379 of the group g works again"), 1);
}

TEST_F(LinkChecks, a_command_of_a_failover_is_refused_until_it_is_granted) {
  const GroupOption user{"auth-user", {"watcher"}};
  tell([&](Actions& out) { ASSERT_TRUE(core.set("g", std::span(&user, 1), now, out)); });
  forbidden.insert("SLAVEOF");
  run_for(30s);
  EXPECT_EQ(cause(), "NOPERM no");
  EXPECT_EQ(times_logged("The link to the primary"), 1);
  forbidden.clear();
  run_for(11s);
  EXPECT_EQ(cause(), "");
  commands.clear();
  run_for(30s);
  EXPECT_FALSE(was_sent("p", "MULTI")) << "there is nothing left to find out";
}

TEST_F(LinkChecks, a_host_name_without_an_address_is_named) {
  resolves = false;
  run_for(3s);
  EXPECT_EQ(cause(), "the host name cannot be resolved");
}

}  // namespace
}  // namespace banyan::sentinel
