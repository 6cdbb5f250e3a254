// The latency of the last seconds, from the totals that servers report.
#include "programs/dashboard/core/latencies.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "json/reader.h"

namespace banyan::dashboard {
namespace {

struct DashboardLatencies : testing::Test {
  using Value = resp::Value;
  struct Command {
    std::string name;
    int fast, slow;  // calls of up to 2 and up to 1056 microseconds
  };

  static Value array(std::vector<Value> items) {
    return Value::of_items(Value::Kind::array, std::move(items));
  }
  static Value text(Bytes bytes) { return Value::of_text(Value::Kind::bulk, bytes); }
  void report(const std::string& node, UnixMs time, const std::vector<Command>& commands) {
    std::string stats;
    std::vector<Value> histograms;
    for (const Command& each : commands) {
      const int calls = each.fast + each.slow;
      stats += fmt::format("cmdstat_{}:calls={},usec={}\n", each.name, calls,
                           2 * each.fast + 1000 * each.slow);
      histograms.push_back(text(each.name));
      histograms.push_back(array({text("calls"), Value::of_integer(calls), text("histogram_usec"),
                                  array({Value::of_integer(2), Value::of_integer(each.fast),
                                         Value::of_integer(1056), Value::of_integer(calls)})}));
    }
    latencies.on_report(node, text(stats), array(histograms), time);
  }
  double p99(const std::string& node) const { return latencies.p99_us(node).value_or(-1); }

  Latencies latencies;
};

TEST_F(DashboardLatencies, only_the_calls_since_the_last_report_count) {
  report("a", 1'000, {{"get", 1'000'000, 0}});
  EXPECT_EQ(p99("a"), -1);
  report("a", 6'000, {{"get", 1'000'050, 50}});
  EXPECT_NEAR(p99("a"), 1040, 10);
  report("a", 11'000, {{"get", 1'000'150, 50}});
  EXPECT_NEAR(p99("a"), 2, 0.1);
  report("a", 16'000, {{"get", 5, 5}});
  EXPECT_EQ(p99("a"), -1) << "the totals were reset";
}

TEST_F(DashboardLatencies, monitoring_does_not_count_for_a_node) {
  report("a", 1'000, {});
  report("a", 6'000, {{"get", 10, 0}, {"info", 0, 5}, {"cluster|nodes", 0, 5}});
  EXPECT_NEAR(p99(""), 2, 0.1);
}

TEST_F(DashboardLatencies, commands_are_sorted_by_their_time_and_name_the_slowest_node) {
  for (const char* node : {"a", "b"}) report(node, 1'000, {});
  report("a", 6'000, {{"get", 500, 0}, {"hgetall", 10, 0}});
  report("b", 6'000, {{"get", 500, 0}, {"hgetall", 0, 10}});
  const Value commands = json::member(*json::read(latencies.write("")), "commands");
  ASSERT_EQ(commands.items.size(), 2);
  EXPECT_EQ(json::member(commands.items[0], "name").text, "hgetall");
  EXPECT_EQ(json::member(commands.items[0], "slowest_node").text, "b");
  EXPECT_NEAR(json::member(commands.items[0], "time_percent").real, 83.36, 0.01);
  EXPECT_EQ(json::member(commands.items[1], "calls_per_s").integer, 200);
}

TEST_F(DashboardLatencies, a_refusal_is_named) {
  latencies.on_report("a", text(""), Value::of_text(Value::Kind::error, "NOPERM no"), 1'000);
  EXPECT_TRUE(latencies.write("").contains(R"("errors":["a: LATENCY HISTOGRAM: NOPERM no"])"));
}

}  // namespace
}  // namespace banyan::dashboard
