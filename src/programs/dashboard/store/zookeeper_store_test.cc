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

TEST(ZooKeeperWire, refuses_a_list_with_fewer_children_than_it_announces) {
  std::string frame(16, '\0');
  zookeeper::put(frame, std::int32_t{2});
  zookeeper::put_text(frame, "a");
  EXPECT_FALSE(zookeeper::read_reply(frame, zookeeper::Type::list).has_value());
  zookeeper::put_text(frame, "b");
  EXPECT_EQ(zookeeper::read_reply(frame, zookeeper::Type::list).value().children,
            (std::vector<std::string>{"a", "b"}));
}

TEST(ZooKeeperWire, shows_the_number_of_an_unknown_error) {
  EXPECT_EQ(zookeeper::describe(zookeeper::Code{-999}), "error -999");
}

}  // namespace
}  // namespace banyan::dashboard
