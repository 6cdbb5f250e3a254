#include "operations/answers.h"

#include <gtest/gtest.h>

namespace banyan::operations {
namespace {

TEST(DashboardAnswers, read_a_primary) {
  const Facts facts = read_info(
      "# Server\r\nredis_version:7.2.5\r\nbanyan_version:0.1.0\r\nrun_id:ab\r\n"
      "used_memory:1024\r\nmaxmemory:4096\r\ninstantaneous_ops_per_sec:7\r\n"
      "role:master\r\nslave_read_repl_offset:9\r\nconnected_slaves:1\r\n"
      "slave0:ip=::1,port=6380,state=online,offset=90,lag=0\r\nmaster_repl_offset:100\r\n"
      "db0:keys=3,expires=0,avg_ttl=0\r\ndb12:keys=4,expires=1\r\n");
  EXPECT_FALSE(facts.is_replica);
  EXPECT_EQ(facts.version, "Banyan 0.1.0");
  EXPECT_EQ(facts.keys, 7);
  EXPECT_EQ(facts.memory + facts.memory_max + facts.requests, 1024 + 4096 + 7);
  ASSERT_EQ(facts.replicas.size(), 1);
  EXPECT_EQ(facts.replicas[0].address, "[::1]:6380");
  EXPECT_EQ(facts.offset - facts.replicas[0].offset, 10);
}

TEST(DashboardAnswers, read_a_replica) {
  const Facts facts = read_info(
      "role:slave\nmaster_host:10.0.0.1\nmaster_port:6379\nmaster_link_status:up\n"
      "slave_repl_offset:50\nmaster_repl_offset:51\n");
  EXPECT_TRUE(facts.is_replica && facts.is_linked);
  EXPECT_EQ(facts.primary, "10.0.0.1:6379");
  EXPECT_EQ(facts.offset, 50);
}

TEST(DashboardAnswers, have_addresses) {
  EXPECT_EQ(parse_address("[::1]:6379")->host, "::1");
  EXPECT_EQ(parse_address("a:1")->port, 1);
  for (const char* wrong : {"", ":1", "a", "a:", "a:65536", "a:x"})
    EXPECT_FALSE(parse_address(wrong)) << wrong;
}

}  // namespace
}  // namespace banyan::operations
