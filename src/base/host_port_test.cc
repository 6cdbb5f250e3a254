#include "base/host_port.h"

#include <gtest/gtest.h>

namespace banyan {
namespace {

HostPort split_or_empty(Bytes text) { return split_host_port(text).value_or(HostPort()); }

TEST(HostPort, the_port_follows_the_last_colon) {
  EXPECT_EQ(split_or_empty("db.example:6379").host, "db.example");
  EXPECT_EQ(split_or_empty("::1:65535").host, "::1");
  EXPECT_EQ(split_or_empty("::1:65535").port, 65535);
  EXPECT_EQ(split_or_empty("[::1]:7").host, "[::1]");
  EXPECT_EQ(split_or_empty("[::1]:7").bare_host(), "::1");
}

TEST(HostPort, a_text_without_a_port_is_refused) {
  for (const Bytes text : {"", "a", "6379", "a:", "a:65536", "a:-1", "a:+1", "a:1 ", "[::1]"})
    EXPECT_FALSE(split_host_port(text)) << text;
}

TEST(HostPort, the_default_host_replaces_only_a_missing_one) {
  EXPECT_EQ(split_host_port("6379", "here").value_or(HostPort()).host, "here");
  EXPECT_EQ(split_host_port(":6379", "here").value_or(HostPort{.host = "none"}).host, "");
}

TEST(HostPort, a_port_that_begins_with_zero_is_not_plain) {
  EXPECT_TRUE(split_or_empty("a:10").is_plain_port);
  EXPECT_FALSE(split_or_empty("a:0").is_plain_port);
  EXPECT_FALSE(split_or_empty("a:010").is_plain_port);
  EXPECT_EQ(split_or_empty("a:010").port, 10);
}

}  // namespace
}  // namespace banyan
