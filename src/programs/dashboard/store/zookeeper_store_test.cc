#include "programs/dashboard/store/zookeeper_store.h"

#include <gtest/gtest.h>

#include "programs/dashboard/store/file_store.h"

namespace banyan::dashboard {
namespace {

TEST(ZooKeeperStore, gives_up_old_activity_when_a_node_is_full) {
  Records records = {
      {"activity/1-1", "11"}, {"activity/2-2", "22"}, {"jobs/1", "33"}, {"slot-map", "44"}};
  const std::string all = write_records(records);
  EXPECT_EQ(write_records_within(all.size(), records), all);
  EXPECT_EQ(records.size(), 4U);
  const std::string text = write_records_within(all.size() - 1, records);
  EXPECT_EQ(text, write_records(records));
  EXPECT_FALSE(records.contains("activity/1-1"));
  EXPECT_EQ(records.size(), 3U);
  (void)write_records_within(1, records);
  EXPECT_EQ(records.size(), 2U) << "the others stay";
}

}  // namespace
}  // namespace banyan::dashboard
