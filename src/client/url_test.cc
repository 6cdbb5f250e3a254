#include "client/url.h"

#include <gtest/gtest.h>

namespace banyan::client {
namespace {

Deployment parsed(Bytes url) {
  auto deployment = parse_url(url);
  EXPECT_TRUE(deployment) << url << ": " << deployment.error().describe();
  return deployment ? *std::move(deployment) : Deployment{.origins = {{}}};
}

std::string hosts(const Deployment& deployment) {
  std::string out;
  for (const Address& address : deployment.origins[0].servers) out += address.to_string() + " ";
  return out;
}

TEST(Url, names_one_server) {
  const Deployment plain = parsed("redis://db1");
  EXPECT_EQ(hosts(plain), "db1:6379 ");
  EXPECT_FALSE(plain.login.is_encrypted);
  const Deployment full = parsed("rediss://ann:s%40cret%3a@[::1]:7000/3");
  EXPECT_EQ(hosts(full), "[::1]:7000 ");
  EXPECT_TRUE(full.login.is_encrypted);
  EXPECT_EQ(full.login.user, "ann");
  EXPECT_EQ(full.login.password, "s@cret:");
  EXPECT_EQ(full.login.database, 3);
  EXPECT_EQ(parsed("redis://:pw@db1").login.user, "");
  EXPECT_EQ(parsed("unix:///run/redis.sock?db=2").origins[0].servers[0].path, "/run/redis.sock");
  EXPECT_EQ(parsed("unix:///run/redis.sock?db=2").login.database, 2);
}

TEST(Url, names_groups_and_clusters) {
  const Deployment group = parsed("redis+sentinel://s1,s2:7,[::2]/orders/1");
  EXPECT_EQ(hosts(group), "s1:26379 s2:7 [::2]:26379 ");
  EXPECT_EQ(group.origins[0].sentinel_group, "orders");
  EXPECT_EQ(group.login.database, 1);
  EXPECT_FALSE(group.is_cluster);
  EXPECT_EQ(hosts(parsed("redis://a,b:2")), "a:6379 b:2 ");
  const Deployment cluster = parsed("rediss+cluster://c1,c2:7000");
  EXPECT_TRUE(cluster.is_cluster && cluster.login.is_encrypted);
}

TEST(Url, names_the_files_of_its_passwords) {
  const Deployment group = parsed(
      "redis+sentinel://app@s1/orders/2?password-file=/a%20b&sentinel-user=ops"
      "&sentinel-password-file=/c@d");
  EXPECT_EQ(hosts(group), "s1:26379 ");
  EXPECT_EQ(group.origins[0].sentinel_group, "orders");
  EXPECT_EQ(group.login.database, 2);
  EXPECT_EQ(group.login.user, "app");
  EXPECT_EQ(group.password_file, "/a b");
  EXPECT_EQ(group.sentinel_login.user, "ops");
  EXPECT_EQ(group.sentinel_password_file, "/c@d");
  EXPECT_EQ(hosts(parsed("redis://db1:7?password-file=/a")), "db1:7 ");
  EXPECT_EQ(parsed("redis://:a?b=c@db1").login.password, "a?b=c");
  EXPECT_EQ(parsed("redis+sentinel://s1/why?").origins[0].sentinel_group, "why?");
}

TEST(Url, that_is_wrong_is_refused_without_telling_the_password) {
  for (const Bytes url : {"",
                          "db1",
                          "http://db1",
                          "redis://",
                          "redis://db1:",
                          "redis://db1:0",
                          "redis://db1:70000",
                          "redis://db1/x",
                          "redis://[::1",
                          "redis://[::1]7",
                          "redis://a,,b",
                          "redis://ann@db1",
                          "redis://ann:secret%4@db1",
                          "redis+sentinel://s1",
                          "redis+cluster://c1/1",
                          "redis+x://a",
                          "unix://run",
                          "unix:///run?x=1",
                          "redis://ann:secret@db1:secret",
                          "redis://db1?password=secret",
                          "redis://db1?password-file=",
                          "redis://db1?sentinel-user=a",
                          "redis://ann:secret@db1?password-file=/a"}) {
    const auto refused = parse_url(url);
    ASSERT_FALSE(refused) << url;
    EXPECT_EQ(refused.error().describe().find("secret"), std::string::npos);
    EXPECT_TRUE(refused.error().describe().starts_with("server address: "));
  }
}

}  // namespace
}  // namespace banyan::client
