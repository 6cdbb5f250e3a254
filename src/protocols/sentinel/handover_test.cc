// What a coordinated failover needs from the servers, and does for their clients.
#include "protocols/sentinel/group_for_test.h"

namespace banyan::sentinel {
namespace {

struct CoordinatedFailover : GroupForTest {
  Result<> hand_over() {
    Result<> result;
    tell([&](Actions& out) { result = core.fail_over("g", Manner::coordinated, now, out); });
    return result;
  }
};

TEST_F(CoordinatedFailover, the_clients_of_the_old_primary_are_disconnected_a_moment_later) {
  servers["r2"].priority = 0;
  run_for(5s);
  ASSERT_TRUE(hand_over());
  run_for(300ms);
  ASSERT_TRUE(was_sent("p", "FAILOVER TO r1"));
  servers["r1"].is_replica = false;
  servers["p"] = {.follows = "r1"};
  run_for(200ms);
  ASSERT_EQ(group().current_primary().host, "r1");
  EXPECT_FALSE(was_sent("p", "CLIENT KILL"));
  run_for(2s);
  EXPECT_TRUE(was_sent("p", "CLIENT KILL TYPE normal"));
}

TEST_F(CoordinatedFailover, the_primary_is_told_the_name_by_which_it_knows_the_replica) {
  ips["r1"] = "10.0.0.2";
  servers["r2"].priority = 0;
  servers["p"].more = "slave0:ip=r1,port=6379,state=online,offset=100,lag=0\r\n";
  Configuration general = configuration();
  general.announces_hostnames = false;
  tell([&](Actions& out) { core.configure(general, now, out); });
  run_for(5s);
  ASSERT_TRUE(hand_over());
  run_for(500ms);
  EXPECT_TRUE(was_sent("p", "FAILOVER TO r1 6379"));
}

TEST_F(CoordinatedFailover, a_missing_permission_is_named_until_it_is_granted) {
  const GroupOption user{"auth-user", {"watcher"}};
  tell([&](Actions& out) { ASSERT_TRUE(core.set("g", std::span(&user, 1), now, out)); });
  forbidden.insert("FAILOVER");
  run_for(5s);
  EXPECT_TRUE(text_of("+missing-permission").ends_with("+failover"));
  const Result<> refused = hand_over();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().text(),
            "The user watcher lacks the permission +failover on the primary");
  forbidden.clear();
  run_for(11s);
  EXPECT_TRUE(hand_over());
}

}  // namespace
}  // namespace banyan::sentinel
