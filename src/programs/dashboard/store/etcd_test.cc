#include "programs/dashboard/store/etcd.h"

#include <gtest/gtest.h>

#include "json/reader.h"
#include "programs/dashboard/store/open_store.h"

namespace banyan::dashboard {
namespace {

TEST(Etcd, has_keys_and_values_in_base64) {
  EXPECT_EQ(to_base64("ab"), "YWI=");
  EXPECT_EQ(to_base64(""), "");
  std::string bytes;
  for (int i = 0; i < 300; ++i) {
    EXPECT_EQ(from_base64(to_base64(bytes)), bytes);
    bytes += static_cast<char>(i);
  }
}

TEST(Etcd, leaves_out_what_is_zero_and_writes_numbers_as_texts) {
  const resp::Value reply = *json::read(R"({"header":{"revision":"12"},"succeeded":true})");
  EXPECT_EQ(number(json::member(reply, "header"), "revision"), 12);
  EXPECT_EQ(number(reply, "succeeded"), 1);
  EXPECT_EQ(number(json::member(reply, "result"), "TTL"), 0);
}

TEST(Etcd, is_named_by_a_url) {
  const StorePlace place = *parse_store_url("etcd://a,[::1],b:1/shop", ":2379");
  ASSERT_EQ(place.servers.size(), 3U);
  EXPECT_EQ(place.servers[0].to_string(), "a:2379");
  EXPECT_EQ(place.servers[1].to_string(), "[::1]:2379");
  EXPECT_EQ(place.servers[2].to_string(), "b:1");
  EXPECT_EQ(place.name, "shop");
  EXPECT_EQ(parse_store_url("etcd://a/", ":2379")->name, "banyan");
  for (const char* url : {"etcd://", "etcd://a:x", "etcd://a,", "etcd:///name"})
    EXPECT_FALSE(parse_store_url(url, ":2379").has_value()) << url;
}

}  // namespace
}  // namespace banyan::dashboard
