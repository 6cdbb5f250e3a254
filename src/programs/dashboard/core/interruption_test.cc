// What is done with a plan whose dashboard ended when it may have given its orders.
#include "programs/dashboard/core/interruption.h"

#include <gtest/gtest.h>

#include "client/url.h"

namespace banyan::dashboard {
namespace {

using resp::Value;

Value bulk(const char* value) { return Value::of_text(Value::Kind::bulk, value); }
Value array_of(std::vector<Value> items) {
  return Value::of_items(Value::Kind::array, std::move(items));
}

struct DashboardInterruption : testing::Test {
  Survey survey{*client::parse_url("redis+cluster://a:1")};
  void look(const char* slots_of_a, const char* slots_of_b) {
    survey.on_cluster_nodes(
        "a:1",
        read_cluster_nodes(std::string("A a:1@2 myself,master - 0 0 1 connected ") + slots_of_a +
                           "\nB b:1@2 master - 0 0 2 connected " + slots_of_b + "\n"),
        1000);
    for (const char* primary : {"a:1", "b:1"})
      survey.on_info(primary, read_info("role:master\nrun_id:x\nbanyan_version:1\n"), 1000);
    survey.conclude(1000);
  }
};

TEST_F(DashboardInterruption, waits_until_the_servers_are_known) {
  const Plan plan{.steps = {{.orders = {}, .moves = {{.from = "a:1", .to = "b:1", .slots = {}}}}}};
  EXPECT_FALSE(is_seen(plan, survey));
  look("0-9999", "10000-16383");
  EXPECT_TRUE(is_seen(plan, survey));
}

TEST_F(DashboardInterruption, gives_an_order_again_that_had_no_effect) {
  look("0-9999", "10000-16383");
  const Plan plan = *plan_slot_move(survey, {{5, 5}}, "b:1");
  EXPECT_EQ(missing_orders(plan, 0, survey, {array_of({})}).size(), 1U);
  const Value its = array_of({bulk("operation"), bulk("EXPORT"), bulk("slot_ranges"), bulk("5-5"),
                              bulk("target_node"), bulk("B"), bulk("state"), bulk("snapshotting"),
                              bulk("create_time"), Value::of_integer(5)});
  EXPECT_TRUE(missing_orders(plan, 0, survey, {array_of({its})}).empty()) << "it is under way";
  for (const char* end : {"success", "failed", "cancelled"}) {
    Value old = its;
    old.items[7] = bulk(end);
    EXPECT_EQ(missing_orders(plan, 0, survey, {array_of({old})}).size(), 1U) << "an earlier one";
  }
  look("0-4 6-9999", "5 10000-16383");
  EXPECT_TRUE(missing_orders(plan, 0, survey, {array_of({})}).empty()) << "the slot has arrived";
}

TEST_F(DashboardInterruption, repeats_a_backup_but_shuts_no_server_down) {
  look("0-16383", "");
  EXPECT_EQ(missing_orders(*plan_backup(survey), 0, survey, {}).size(), 1U);
  const Plan removal = *plan_removal(survey, "b:1");
  EXPECT_TRUE(missing_orders(removal, 0, survey, {}).empty()) << "it may have slots by now";
  EXPECT_EQ(missing_orders(removal, 1, survey, {}).size(), 1U);
}

TEST_F(DashboardInterruption, does_not_promote_twice) {
  Plan plan{.steps = {{.orders = {{"s:1", {"SENTINEL", "FAILOVER", "g"}}}}},
            .promotion = Promotion{.from = "a:1", .to = "b:1"}};
  EXPECT_EQ(questions_after_interruption(plan).at(0).words.at(1), "GET-MASTER-ADDR-BY-NAME");
  EXPECT_EQ(missing_orders(plan, 0, survey, {array_of({bulk("a"), bulk("1")})}).size(), 1U);
  EXPECT_TRUE(missing_orders(plan, 0, survey, {array_of({bulk("c"), bulk("1")})}).empty());
  plan.steps[0].orders = {{"a:1", {"FAILOVER", "TO", "b", "1"}}};
  EXPECT_EQ(questions_after_interruption(plan).at(0).address, "b:1");
  EXPECT_EQ(missing_orders(plan, 0, survey, {array_of({bulk("slave"), bulk("a")})}).size(), 1U);
  EXPECT_TRUE(missing_orders(plan, 0, survey, {array_of({bulk("master"), bulk("9")})}).empty());
}

}  // namespace
}  // namespace banyan::dashboard
