// Plans for a cluster of two groups, and what is said of their progress.
#include "operations/plan.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "client/url.h"

namespace banyan::operations {
namespace {

using resp::Value;

struct DashboardPlan : testing::Test {
  Survey survey{*client::parse_url("redis+cluster://a:1")};
  std::string version = "banyan_version:1\n", slots_of_a = "0-9999", slots_of_b = "10000-16383";

  void look() {
    survey.on_cluster_nodes(
        "a:1",
        read_cluster_nodes(fmt::format("A a:1@2 myself,master - 0 0 1 connected {}\n"
                                       "B b:1@2 master - 0 0 2 connected {}\n"
                                       "C c:1@2 slave A 0 0 1 connected\n",
                                       slots_of_a, slots_of_b)),
        1000);
    for (const char* primary : {"a:1", "b:1"})
      survey.on_info(primary,
                     read_info(fmt::format("role:master\nrun_id:{}\n{}", primary, version)), 1000);
    survey.on_info("c:1", read_info("role:slave\nrun_id:c\nmaster_host:a\nmaster_port:1\n"), 1000);
    survey.conclude(1000);
  }
  // As GETSLOTMIGRATIONS has it.
  static Value migration(const std::string& slots, const std::string& state, std::int64_t sent) {
    std::vector<Value> fields;
    const auto text = [&](const char* name, const std::string& value) {
      fields.push_back(Value::of_text(Value::Kind::bulk, name));
      fields.push_back(Value::of_text(Value::Kind::bulk, value));
    };
    text("operation", "EXPORT");
    text("slot_ranges", slots);
    text("target_node", "B");
    text("state", state);
    for (const auto& [name, value] : {std::pair("create_time", std::int64_t{5}),
                                      {"keys", 200},
                                      {"keys_sent", sent},
                                      {"bytes_sent", 10 * sent}}) {
      fields.push_back(Value::of_text(Value::Kind::bulk, name));
      fields.push_back(Value::of_integer(value));
    }
    return Value::of_items(Value::Kind::array, {Value::of_items(Value::Kind::array, fields)});
  }
};

TEST_F(DashboardPlan, promotes_by_force_only_if_the_primary_is_silent) {
  look();
  EXPECT_EQ(plan_promotion(survey, "c:1")->commands().at(0), "c:1> CLUSTER FAILOVER");
  EXPECT_FALSE(plan_promotion(survey, "a:1").has_value());
  survey.on_failure("a:1", "refused", 2000);
  survey.conclude(2000);
  const Plan forced = *plan_promotion(survey, "c:1");
  EXPECT_EQ(forced.commands().at(0), "c:1> CLUSTER FAILOVER FORCE");
  EXPECT_NE(forced.effects.at(0).find("are lost"), std::string::npos);
}

TEST_F(DashboardPlan, moves_slots_and_tells_how_far_that_is) {
  look();
  const Plan plan = *plan_slot_move(survey, {{0, 24}, {12000, 12000}}, "b:1");
  ASSERT_EQ(plan.commands().size(), 9);  // 3 slots each
  ASSERT_EQ(plan.commands()[0], "a:1> CLUSTER MIGRATESLOTS SLOTSRANGE 0 2 NODE B");
  using State = Progress::State;
  const auto look_at = [&](const std::string& state, std::int64_t sent) {
    return plan.look(0, survey, {migration("0-2", state, sent)});
  };
  EXPECT_EQ(look_at("snapshotting", 100).percent, 6);
  EXPECT_EQ(look_at("snapshotting", 900).routes,
            (std::vector<RouteProgress>{{"snapshotting", 12, 9000}}));
  EXPECT_EQ(look_at("snapshotting", 50).state, State::running);
  EXPECT_EQ(look_at("success", 200).state, State::done);
  EXPECT_EQ(look_at("cancelled", 50).state, State::cancelled);
  EXPECT_EQ(look_at("failed", 50).state, State::failed);
  EXPECT_EQ(plan.look(0, survey, {Value::of_text(Value::Kind::error, "gone")}).state,
            State::running);
}

TEST_F(DashboardPlan, believes_the_map_if_a_source_has_forgotten_its_migrations) {
  look();
  const Plan plan = *plan_slot_move(survey, {{0, 0}}, "b:1");
  const Value nothing = Value::of_items(Value::Kind::array, {});
  EXPECT_EQ(plan.look(0, survey, {nothing}).state, Progress::State::failed);
  slots_of_a = "1-9999";
  slots_of_b = "0 10000-16383";
  look();
  EXPECT_EQ(plan.look(0, survey, {nothing}).state, Progress::State::done);
}

TEST_F(DashboardPlan, moves_back_what_is_still_there) {
  look();
  const Plan plan = *plan_slot_move(survey, {{0, 99}}, "b:1");
  EXPECT_FALSE(plan_undo(survey, plan).has_value());
  slots_of_a = "0-29 50-9999";
  slots_of_b = "30-49 10000-16383";
  look();
  const Plan back = *plan_undo(survey, plan);
  EXPECT_EQ(back.title, "Move 20 slots to a:1");
  EXPECT_EQ(back.commands()[0], "b:1> CLUSTER MIGRATESLOTS SLOTSRANGE 30 31 NODE A");
}

TEST_F(DashboardPlan, moves_no_slots_while_a_group_has_no_known_primary) {
  look();
  const Plan plan = *plan_slot_move(survey, {{0, 99}}, "b:1");
  slots_of_a = "100-9999";
  slots_of_b = "0-99 10000-16383";
  look();
  for (const char* each : {"a:1", "c:1"})
    survey.on_info(each, read_info(fmt::format("role:slave\nrun_id:{}\n", each)), 1000);
  survey.conclude(1000);
  ASSERT_EQ(survey.find_group("a:1")->primary, "");
  for (const Result<Plan>& refused :
       {plan_slot_move(survey, {{100, 199}}, "b:1"), plan_undo(survey, plan)})
    EXPECT_EQ(refused.error().describe(), "a group has no known primary");
}

TEST_F(DashboardPlan, a_balance_by_load_is_valid_until_its_slots_change_their_owner) {
  look();
  SlotCosts costs{"cpu", std::vector<std::int64_t>(16384), std::vector<std::int64_t>(16384, 3)};
  EXPECT_EQ(plan_balance_by(survey, costs).error().describe(), "no slot has any load by cpu");
  costs.costs[1] = 90;
  EXPECT_TRUE(plan_balance_by(survey, costs).error().describe().contains("Slot 1 alone has 100 %"));
  costs.costs[2] = 10;
  const Plan plan = *plan_balance_by(survey, costs);
  EXPECT_EQ(plan.commands(),
            std::vector<std::string>{"a:1> CLUSTER MIGRATESLOTS SLOTSRANGE 2 2 NODE B"});
  EXPECT_TRUE(plan.effects.at(0).starts_with("Slot 1 alone has 90 %"));
  EXPECT_EQ(plan.effects.at(1), "1 of the slots move from a:1 to b:1, with about 3 keys.");
  EXPECT_TRUE(can_still_move(survey, plan));
  slots_of_a = "3-9999";
  slots_of_b = "0-2 10000-16383";
  look();
  EXPECT_FALSE(can_still_move(survey, plan));
}

TEST_F(DashboardPlan, a_replica_is_reset_only_while_it_has_no_data) {
  look();
  const Plan plan = *plan_replica(survey, "d:1", {.run_id = "d", .mode = "standalone"}, "a:1");
  const auto info = [](const std::string& more) {
    return std::vector{Value::of_text(Value::Kind::bulk, "role:slave\r\n" + more)};
  };
  const auto unreachable = info("master_link_error:Connection refused\r\n");
  EXPECT_EQ(plan.look(0, survey, unreachable),
            Progress{.text = "d:1 cannot synchronise: Connection refused."});
  EXPECT_TRUE(plan.look(0, survey, info("master_sync_in_progress:1\r\n")).is_advancing);
  EXPECT_EQ(plan.look(0, survey, info("master_sync_error:no memory\r\n")).state,
            Progress::State::failed);
  EXPECT_EQ(rollback_of(plan, 0, survey, unreachable).size(), 1);
  EXPECT_TRUE(rollback_of(plan, 0, survey, info("db0:keys=1\r\n")).empty());
  EXPECT_TRUE(rollback_of(plan, 0, survey, info("master_link_status:up\r\n")).empty());
}

TEST_F(DashboardPlan, leaves_slots_of_redis_to_its_tool) {
  version = "redis_version:7.0.15\n";
  look();
  EXPECT_NE(plan_slot_move(survey, {{0, 9}}, "b:1").error().describe().find("--cluster reshard"),
            std::string::npos);
}

TEST(DashboardSlots, are_read_as_people_write_them) {
  EXPECT_EQ(*read_slots(" 5, 1-3 4,20 2-2"), (SlotRanges{{1, 5}, {20, 20}}));
  for (const Bytes text : {"", ",", "a", "3-1", "16384", "-1", "1-", "1-2-3"})
    EXPECT_FALSE(read_slots(text).has_value()) << text;
}

}  // namespace
}  // namespace banyan::operations
