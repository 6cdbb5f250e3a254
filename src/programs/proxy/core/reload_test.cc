#include "programs/proxy/core/reload.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include "proxy_settings/nutcracker_file.h"

namespace banyan::proxy {
namespace {

std::string pool(Bytes name, int port, Bytes keys = "", Bytes server = "h:6379:1") {
  return fmt::format("{}:\n  listen: h:{}\n  redis: true\n{}  servers:\n  - {}\n", name, port, keys,
                     server);
}

Reload plan(const std::string& before, const std::string& after) {
  const auto old_settings = read_nutcracker_file(before), settings = read_nutcracker_file(after);
  EXPECT_TRUE(old_settings && settings);
  return plan_reload(*old_settings, *settings);
}

TEST(Reload, finds_nothing_in_the_same_file) {
  const std::string text = pool("a", 1, "  redis_auth: x\n  hash: md5\n") + pool("b", 2);
  EXPECT_TRUE(plan(text, text + "# a remark\n").changes_nothing());
  const Reload workers = plan(text, "workers: 2\n" + text);
  EXPECT_TRUE(workers.needs_restart);
  EXPECT_FALSE(workers.changes_nothing());
}

TEST(Reload, tells_what_can_stay) {
  const auto change = [](Bytes keys, Bytes server = "h:6379:1") {
    return plan(pool("a", 1), pool("a", 1, keys, server)).steps[0];
  };
  const Reload::Step timeout = change("  timeout: 5\n");
  EXPECT_TRUE(timeout.keeps_servers && timeout.listener && timeout.continues);
  EXPECT_FALSE(timeout.is_equal);
  for (const auto& step :
       {change("  auto_eject_hosts: true\n"), change("  hash: md5\n"), change("  redis_db: 1\n"),
        change("  redis_auth: x\n"), change("", "h:6379:2"), change("", "i:6379:1 h:6379"),
        change("", "h:6379:1 i")}) {
    EXPECT_TRUE(step.continues && step.listener);
    EXPECT_FALSE(step.keeps_servers || step.is_equal);
  }
}

TEST(Reload, begins_and_ends_pools) {
  const Reload reload = plan(pool("a", 1) + pool("b", 2), pool("b", 2) + pool("c", 3));
  EXPECT_EQ(reload.ended, std::vector<std::size_t>{0});
  EXPECT_TRUE(reload.steps[0].is_equal);
  EXPECT_FALSE(reload.steps[1].continues || reload.steps[1].listener);
}

TEST(Reload, follows_a_pool_with_a_new_name_or_address) {
  const Reload renamed = plan(pool("a", 1), pool("b", 1));
  EXPECT_EQ(renamed.steps[0].continues, 0);
  EXPECT_TRUE(renamed.steps[0].keeps_servers && renamed.ended.empty());
  const Reload moved = plan(pool("a", 1), pool("a", 2));
  EXPECT_EQ(moved.steps[0].continues, 0);
  EXPECT_FALSE(moved.steps[0].listener);
}

TEST(Reload, exchanges_listeners_with_addresses) {
  const Reload reload = plan(pool("a", 1) + pool("b", 2), pool("a", 2) + pool("b", 1));
  EXPECT_EQ(reload.steps[0].continues, 0);
  EXPECT_EQ(reload.steps[0].listener, 1);
  EXPECT_EQ(reload.steps[1].continues, 1);
  EXPECT_EQ(reload.steps[1].listener, 0);
}

}  // namespace
}  // namespace banyan::proxy
