#include "programs/dashboard/store/store_place.h"

#include <gtest/gtest.h>

namespace banyan::dashboard {
namespace {

TEST(StorePlace, has_servers_and_a_name) {
  const StorePlace place = *parse_store_url("etcd://a,[::1],b:1/shop@home", {});
  ASSERT_EQ(place.servers.size(), 3U);
  EXPECT_EQ(place.servers[0].to_string(), "a:2379");
  EXPECT_EQ(place.servers[1].to_string(), "[::1]:2379");
  EXPECT_EQ(place.servers[2].to_string(), "b:1");
  EXPECT_EQ(place.name, "shop@home");
  EXPECT_FALSE(place.is_encrypted);
  EXPECT_EQ(parse_store_url("etcd://a/", {})->name, "banyan");
  EXPECT_EQ(parse_store_url("zookeeper://a/apps/shop/", {})->name, "apps/shop");
  for (const char* url : {"etcd://", "etcd://a:x", "etcd://a,", "etcd:///name", "consul://a",
                          "zookeeper://a//b", "zookeeper://a/b/../c", "zookeeper://a/b/leader"})
    EXPECT_FALSE(parse_store_url(url, {}).has_value()) << url;
}

TEST(StorePlace, has_a_login) {
  const StorePlace place = *parse_store_url("etcds://ann:a%2Fb:c@d@host/shop", {});
  EXPECT_TRUE(place.is_encrypted);
  EXPECT_EQ(place.user, "ann");
  EXPECT_EQ(place.password, "a/b:c@d");
  EXPECT_EQ(place.servers.at(0).host, "host");
  EXPECT_EQ(parse_store_url("zookeeper://ann@a", {.password_file = "file"})->user, "ann");
}

TEST(StorePlace, keeps_the_password_out_of_errors) {
  for (const char* url : {"etcd://ann:hush/1@a", "etcd://ann:hush%@a", "etcd://:hush@a",
                          "etcd://hush@a", "https://ann:hush@a", "etcd://ann:hush@a:x"}) {
    const Result<> checked = check_store(url, {});
    ASSERT_FALSE(checked.has_value()) << url;
    EXPECT_FALSE(checked.error().describe().contains("hush")) << url;
  }
}

TEST(StorePlace, refuses_options_that_would_have_no_effect) {
  const StoreAccess authority{.tls = {.ca_file = "ca"}};
  EXPECT_TRUE(check_store("etcds://a", authority).has_value());
  for (const char* place : {"etcd://a", "zookeeper://a", "file"})
    EXPECT_FALSE(check_store(place, authority).has_value()) << place;
  EXPECT_FALSE(check_store("etcds://a", {.tls = {.key_file = "key"}}).has_value());
  EXPECT_FALSE(check_store("etcd://a", {.user = "ann"}).has_value());
  EXPECT_FALSE(check_store("etcd://ann:b@a", {.password_file = "file"}).has_value());
}

}  // namespace
}  // namespace banyan::dashboard
