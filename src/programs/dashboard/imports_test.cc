#include "programs/dashboard/imports.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace banyan::dashboard {
namespace {

// As Codis's store has it, by path.
std::string dump(const std::string& more, const char* state = "") {
  std::string text = R"({"/codis3/shop/topom":{"product_name":"shop"})";
  for (int slot = 0; slot < 1024; ++slot)
    text += fmt::format(R"(,"/codis3/shop/slots/slot-{:04}":{{"id":{},"group_id":{},"action":{}}})",
                        slot, slot, slot < 500 ? 1 : 7,
                        slot == 9 ? fmt::format(R"({{"state":"{}"}})", state) : "{}");
  for (const int group : {1, 7})
    text += fmt::format(R"(,"/codis3/shop/group/group-{:04}":{{"id":{},"servers":[)"
                        R"({{"server":"10.0.0.{}:6379"}},{{"server":"10.0.1.{}:6379"}}]}})",
                        group, group, group, group);
  return text + more + "}";
}

TEST(DashboardImports, takes_groups_and_slots_of_codis) {
  const Result<Import> read = read_import("dump.json", dump(""));
  ASSERT_TRUE(read) << read.error().describe();
  EXPECT_EQ(read->servers.slots, 1024U);
  ASSERT_EQ(read->servers.origins.size(), 2U);
  EXPECT_EQ(read->servers.origins[1].servers[0].to_string(), "10.0.0.7:6379");
  EXPECT_EQ(read->owners[499], 0U);
  EXPECT_EQ(read->owners[500], 1U);
}

TEST(DashboardImports, asks_the_sentinels_of_codis) {
  const Result<Import> read = read_import(
      "dump",
      dump(R"(,"/codis3/shop/sentinel":{"servers":["10.0.0.9:26379"],"out_of_sync":false})"));
  ASSERT_TRUE(read) << read.error().describe();
  EXPECT_EQ(read->servers.origins[1].sentinel_group, "shop-7");
  EXPECT_EQ(read->servers.origins[1].servers[0].port, 26379);
}

TEST(DashboardImports, refuses_what_it_cannot_take) {
  EXPECT_FALSE(read_import("dump", "{}"));
  EXPECT_FALSE(read_import("dump", "nonsense"));
  EXPECT_NE(read_import("dump", dump("", "migrating"))
                .error()
                .describe()
                .find("slot 9 is being migrated"),
            std::string::npos);
}

TEST(DashboardImports, takes_the_servers_of_twemproxy) {
  const Result<Import> read = read_import("/etc/nutcracker.yml",
                                          "a:\n  listen: 127.0.0.1:1\n  redis: true\n  servers:\n"
                                          "   - 10.0.0.1:6379:1\n   - 10.0.0.2:6379:1\n"
                                          "b:\n  listen: 127.0.0.1:2\n  redis: true\n  servers:\n"
                                          "   - 10.0.0.3:6379:1\n");
  ASSERT_TRUE(read) << read.error().describe();
  EXPECT_EQ(read->servers.origins.size(), 3U);
  EXPECT_TRUE(read->owners.empty());
}

}  // namespace
}  // namespace banyan::dashboard
