#include "dispatch/service.h"

#include <gtest/gtest.h>

#include <functional>

#include "dispatch/node_for_test.h"

namespace banyan::dispatch {
namespace {

std::string refusal_of(const Result<>& served) {
  return served ? "" : "-" + served.error().reply_line() + "\r\n";
}
std::string error_in(const std::string& reply) { return reply.starts_with('-') ? reply : ""; }

TEST(Service, is_what_a_client_is_told_in_every_pair_of_states) {
  const std::function<void(Policy&)> states[] = {
      [](Policy&) {},
      [](Policy& policy) { policy.loading = true; },
      [](Policy& policy) { policy.is_replica = true; },
      [](Policy& policy) { policy.link_is_up = policy.serve_stale_data = false; },
      [](Policy& policy) { policy.fresh_until = Instant::min(); },
      [](Policy& policy) { policy.save_failed = true; },
      [](Policy& policy) { policy.aof_error = "full"; },
      [](Policy& policy) { policy.disk = Disk::hangs; },
      [](Policy& policy) { policy.lacks_good_replicas = true; },
      [](Policy& policy) { policy.standing = Standing::asks; },
      [](Policy& policy) { policy.lease.set(Instant()); },
      [](Policy& policy) { policy.site_lags = true; },
  };
  TestNode node;
  for (const auto& one : states) {
    for (const auto& other : states) {
      std::destroy_at(&node.policy);
      one(*std::construct_at(&node.policy));
      other(node.policy);
      node.policy.refresh();
      const Service service = service_of(node.shared, Instant());
      EXPECT_EQ(refusal_of(service.reads), error_in(node.send(1, "GET k")));
      EXPECT_EQ(refusal_of(service.writes), error_in(node.send(1, "SET k 1")));
    }
  }
}

TEST(Service, is_not_ended_by_a_short_pause_or_by_the_homes_of_keys) {
  TestNode node;
  node.policy.pause = PauseKind::write;
  node.policy.other_homes = {{"*", "fra"}};
  node.policy.refresh();
  EXPECT_TRUE(service_of(node.shared, Instant(1s)).writes);
  EXPECT_TRUE(service_of(node.shared, Instant(2s)).reads);
  EXPECT_TRUE(refusal_of(service_of(node.shared, Instant(2s)).writes).starts_with("-PAUSED "));
}

struct CountingGuard final : WriteGuard {
  Result<> admit() const override { return refuses ? fail("refused") : Result<>(); }
  void hold(std::string reply) override { held.push_back(std::move(reply)); }
  bool refuses = false;
  std::vector<std::string> held;
};

struct WriteGuardTest : testing::Test {
  WriteGuardTest() { state_of(node.worker().client(1).session).guard = guard; }
  TestNode node;
  std::shared_ptr<CountingGuard> guard = std::make_shared<CountingGuard>();
};

TEST_F(WriteGuardTest, holds_a_write_that_changes_nothing_but_no_read) {
  EXPECT_EQ(node.send(1, "EXISTS k"), ":0\r\n");
  EXPECT_EQ(node.send(1, "DEL k"), "");
  EXPECT_EQ(guard->held, std::vector<std::string>{":0\r\n"});
}

TEST_F(WriteGuardTest, holds_what_a_client_gets_after_waiting_for_a_key) {
  EXPECT_EQ(node.send(1, "BTAKE k 0"), "");
  EXPECT_EQ(node.send(2, "SET k 1"), kOk);
  EXPECT_EQ(node.worker().take(1), "");
  EXPECT_EQ(guard->held.size(), 1U);
}

TEST_F(WriteGuardTest, is_asked_again_before_a_waiting_client_takes_a_key) {
  EXPECT_EQ(node.send(1, "BTAKE k 0"), "");
  guard->refuses = true;
  EXPECT_EQ(node.send(2, "SET k 1"), kOk);
  EXPECT_EQ(node.worker().take(1), "-ERR refused\r\n");
  EXPECT_EQ(node.send(2, "EXISTS k"), ":1\r\n");
}

}  // namespace
}  // namespace banyan::dispatch
