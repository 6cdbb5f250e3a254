#include "programs/proxy/core/statistics.h"

#include <gtest/gtest.h>

#include "proxy_settings/nutcracker_file.h"

namespace banyan::proxy {
namespace {

Settings two_pools() {
  auto settings = read_nutcracker_file(
      "zeta:\n  listen: h:1\n  redis: true\n  servers:\n  - h:3:1 long\n  - h:2:1 b\n"
      "'a\"b':\n  listen: h:2\n  redis: true\n  cluster:\n  - n:7000\n");
  EXPECT_TRUE(settings);
  return *std::move(settings);
}

TEST(Statistics, add_up_the_workers) {
  const Settings settings = two_pools();
  Counters one(settings), other(settings);
  one.pools[0].client_connections = 2;
  one.pools[1].servers[0] = {.eof = 1, .ejected_at_us = 900, .requests = 5};
  other.pools[0].client_connections = 1;
  other.pools[1].servers[0] = {.ejected_at_us = 800, .requests = 6, .out_queue_bytes = 4};
  one += other;
  EXPECT_EQ(one.pools[0].client_connections, 3);
  const client::Traffic& sum = one.pools[1].servers[0];
  EXPECT_EQ(sum.requests, 11);
  EXPECT_EQ(sum.eof, 1);
  EXPECT_EQ(sum.out_queue_bytes, 4);
  EXPECT_EQ(sum.ejected_at_us, 900);
}

TEST(Statistics, are_one_line_of_json) {
  const Settings settings = two_pools();
  Counters counters(settings);
  counters.clients_ever = 5;
  counters.pools[1].client_connections = 1;
  counters.pools[1].servers[0] = {.connects = 2, .connections = 1, .fragments = 4};
  counters.pools[1].servers[1].requests = 12;
  const std::string text = write_statistics(
      settings, counters, {.host = "db1", .uptime_s = 60, .now = 1'700'000'000'123});
  EXPECT_TRUE(text.starts_with(R"({"service":"nutcracker", "source":"db1", "version":")"));
  EXPECT_NE(text.find(R"("uptime":60, "timestamp":1700000000, "total_connections":7, )"
                      R"("curr_connections":2, )"),
            Bytes::npos);
  EXPECT_NE(text.find(R"("fragments":4, "b": {"server_eof":0, )"), Bytes::npos);
  const std::size_t first = text.find(R"("a\"b": {"client_eof":0, )");
  const std::size_t second = text.find(R"("zeta": {"client_eof":0, )");
  EXPECT_LT(first, second);
  EXPECT_LT(text.find(R"("n:7000": {"server_eof":0, )"), second);
  EXPECT_LT(text.find(R"("b": {)"), text.find(R"("long": {)"));
  EXPECT_NE(text.find(R"("requests":12, "request_bytes":0)"), Bytes::npos);
  EXPECT_TRUE(text.ends_with(R"("out_queue_bytes":0}}})"
                             "\n"));
}

}  // namespace
}  // namespace banyan::proxy
