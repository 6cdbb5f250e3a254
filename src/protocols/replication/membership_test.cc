#include "protocols/replication/membership.h"

#include <gtest/gtest.h>

namespace banyan::replication {
namespace {

struct MembershipTest : testing::Test {
  const std::string id = std::string(kReplidSize, 'a');
  const Address first{"10.0.0.2", 6379}, second{"::1", 6380};
  Membership membership;
  Instant now{1000s};
};

TEST_F(MembershipTest, only_a_group_is_stored) {
  membership.see_member(first, now);
  EXPECT_EQ(membership.text(), "");
  membership.see_group(id, now);
  membership.see_member(second, now);
  const Membership read = Membership::parse(membership.text() + "of a later version\n", now);
  EXPECT_EQ(read.replid(), id);
  EXPECT_EQ(read.members(), (std::vector{first, second}));
}

TEST_F(MembershipTest, tools_and_odd_addresses_are_no_members) {
  membership.see_group(id, now);
  for (const Address& address : {Address{"10.0.0.2", 0}, {"", 1}, {"a 1\nmember b", 2}})
    membership.see_member(address, now);
  EXPECT_TRUE(membership.members().empty());
}

TEST_F(MembershipTest, what_has_not_been_seen_for_long_is_forgotten) {
  membership.see_member(first, now);
  membership.see_member(second, now);
  now += Membership::kRemembered;
  membership.see_group(id, now);
  membership.see_member(second, now);
  membership.tick(now);
  EXPECT_EQ(membership.members().size(), 2U);
  membership.tick(now + 1s);
  EXPECT_EQ(membership.members(), std::vector{second});
  membership.tick(now + Membership::kRemembered + 1s);
  EXPECT_FALSE(membership.has_group());
}

TEST_F(MembershipTest, a_new_member_replaces_the_one_that_has_been_away_longest) {
  membership.see_group(id, now);
  membership.see_member(first, now);
  for (int port = 1; port < int{Membership::kMembersMax}; ++port)
    membership.see_member({"10.0.0.3", port}, now + 1s);
  membership.see_member(second, now + 2s);
  EXPECT_EQ(membership.members().size(), Membership::kMembersMax);
  EXPECT_EQ(membership.members().front(), second);
}

}  // namespace
}  // namespace banyan::replication
