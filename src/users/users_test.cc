#include "users/users.h"

#include <gtest/gtest.h>

#include "users/denial_log.h"
#include "users/registry_for_test.h"
#include "users/user_lines.h"

namespace banyan::users {
namespace {

TEST(UsersTest, sessions_see_changed_rights_and_keep_a_removed_user) {
  Users users(registry_for_test());
  EXPECT_FALSE(users.default_user()->is_limited);
  EXPECT_FALSE(users.needs_password());
  users.set("bob", Rights::unlimited(users.grammar()));
  const std::shared_ptr<const User> bob = users.find("bob");
  EXPECT_FALSE(bob->is_limited);
  users.set("bob", Rights(users.grammar()));
  EXPECT_TRUE(bob->is_limited);
  users.set("bob", Rights::unlimited(users.grammar()));
  EXPECT_TRUE(users.remove("bob"));
  EXPECT_FALSE(users.remove("bob"));
  EXPECT_EQ(bob->line(), "user bob off sanitize-payload resetchannels -@all");
}

TEST(AclFileTest, is_read_whole_or_tells_all_that_is_wrong) {
  const Grammar grammar{.registry = registry_for_test()};
  const auto read = read_acl_file("user a on >x ~* +@all\r\n\n  user b (+get ~k)\n", "f", grammar);
  ASSERT_TRUE(read);
  EXPECT_EQ(read->users.size(), 2U);
  EXPECT_EQ(read->users.find("b")->second.selectors().size(), 2U);
  const auto wrong = read_acl_file(
      "user a +none\nuse b\nuser a on\nuser c >x nonsense ~* ~x\nuser d (+get\nuser e\tf on", "f",
      grammar);
  ASSERT_FALSE(wrong);
  EXPECT_EQ(wrong.error().text(),
            "f:1: Error in applying operation '+none': Unknown command or category name in ACL. "
            "f:2 should start with user keyword followed by the username. "
            "WARNING: Duplicate user 'a' found on line 3. "
            "f:4: Syntax error. "
            "f:5: Unmatched parenthesis in selector definition. "
            "f:6: username 'e\tf' contains invalid characters. "
            "WARNING: ACL errors detected, no change to the previously active ACL rules was "
            "performed");
}

TEST(AclFileTest, an_empty_name_does_not_shift_the_words) {
  const auto read = read_acl_file("user  off\n", "f", {.registry = registry_for_test()});
  ASSERT_TRUE(read);
  EXPECT_TRUE(read->users.contains(""));
}

DenialEntry refused(const char* object, const char* client = "c") {
  return {.reason = DenialReason::command,
          .context = DenialContext::top_level,
          .object = object,
          .user = "bob",
          .client = client};
}

TEST(DenialLogTest, counts_what_is_alike_within_a_minute) {
  DenialLog log;
  log.add(refused("get", "first"), 1000);
  log.add(refused("set"), 2000);
  log.add(refused("get", "last"), 61'000);
  ASSERT_EQ(log.entries().size(), 2U);
  const DenialEntry& newest = log.entries().front();
  EXPECT_EQ(newest.object, "get");
  EXPECT_EQ(newest.count, 2U);
  EXPECT_EQ(newest.id, 0U);
  EXPECT_EQ(newest.client, "last");
  EXPECT_EQ(newest.created, 1000);
  EXPECT_EQ(newest.updated, 61'000);
  log.add(refused("get"), 121'001);
  EXPECT_EQ(log.entries().size(), 3U);
  EXPECT_EQ(log.entries().front().id, 2U);
  EXPECT_EQ(log.count(DenialReason::command), 4U);
}

TEST(DenialLogTest, keeps_the_newest) {
  DenialLog log;
  log.set_length_max(2);
  for (const char* object : {"a", "b", "c"}) log.add(refused(object), 0);
  ASSERT_EQ(log.entries().size(), 2U);
  EXPECT_EQ(log.entries().back().object, "b");
  log.set_length_max(0);
  log.add(refused("d"), 0);
  EXPECT_TRUE(log.entries().empty());
}

}  // namespace
}  // namespace banyan::users
