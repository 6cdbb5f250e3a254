#include "resp/info_text.h"

#include <gtest/gtest.h>

namespace banyan::resp {
namespace {

TEST(InfoText, skips_headings_and_lines_that_are_no_fields) {
  const auto fields =
      info_fields("$40\r\n# Server: a\r\nrole:master\r\n\r\nnonsense\nempty:\nlast:1");
  ASSERT_EQ(fields.size(), 3U);
  EXPECT_EQ(fields[0].name, "role");
  EXPECT_EQ(fields[0].value, "master");
  EXPECT_EQ(fields[1].value, "");
  EXPECT_EQ(fields[2].value, "1");
}

TEST(InfoText, finds_a_field_only_by_its_whole_name) {
  constexpr Bytes kText = "master_replid2:b\r\nmaster_replid:a\r\nmaster_host:::1\r\n";
  EXPECT_EQ(info_field(kText, "master_replid"), "a");
  EXPECT_EQ(info_field(kText, "replid"), "");
  EXPECT_EQ(info_field(kText, "master_host"), "::1");
}

TEST(InfoText, finds_an_item_only_by_its_whole_name) {
  EXPECT_EQ(info_item("subkeys=1,keys=2,note=a=b", "keys"), "2");
  EXPECT_EQ(info_item("subkeys=1,keys=2,note=a=b", "note"), "a=b");
  EXPECT_EQ(info_item("subkeys=1", "keys"), "");
  EXPECT_EQ(info_item("addr=a:1 laddr=b:2 fd=8", "laddr", ' '), "b:2");
}

TEST(InfoText, tells_numbered_fields_from_others_with_their_prefix) {
  EXPECT_EQ(info_index("db0", "db"), 0);
  EXPECT_EQ(info_index("slave12", "slave"), 12);
  for (const Bytes name : {"db", "db-1", "db0_distrib_sets_items", "dbx", "slave0"})
    EXPECT_FALSE(info_index(name, "db")) << name;
}

}  // namespace
}  // namespace banyan::resp
