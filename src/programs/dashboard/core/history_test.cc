// The present figures of a node, and what is kept of them over seconds, hours and days.
#include "programs/dashboard/core/history.h"

#include <gtest/gtest.h>

#include "json/reader.h"
#include "programs/dashboard/core/watching_for_test.h"

namespace banyan::dashboard {
namespace {

struct DashboardHistory : testing::Test {
  // Lets seconds pass, in each of which the server runs `rate` commands and uses half a core.
  void pass(int seconds, int rate = 50) {
    for (int i = 0; i < seconds; ++i) {
      commands += rate;
      ++busy;
      all.set_fields("a:1", fmt::format("used_memory:100\ntotal_commands_processed:{}\n"
                                        "keyspace_hits:{}\nkeyspace_misses:{}\nused_cpu_sys:{}\n",
                                        commands, 3 * busy, busy, busy / 2.0));
      all.primary("a:1");
      all.later();
    }
  }
  // Returns the values of a measure, with -1 for null.
  static std::vector<std::int64_t> series(const std::string& document, Bytes measure) {
    const resp::Value read = *json::read(document);
    std::vector<std::int64_t> values;
    for (const resp::Value& each : json::member(read, measure).items)
      values.push_back(
          each.is_null() ? -1 : std::max(each.integer, static_cast<std::int64_t>(each.real)));
    return values;
  }
  std::vector<std::int64_t> requests(UnixMs range) {
    return series(all.board().history().write("a:1", range), "requests_per_s");
  }

  Watching all{"redis://a:1"};
  int commands = 0, busy = 0;
};

TEST_F(DashboardHistory, the_present_figure_is_the_end_of_the_chart) {
  pass(3);
  pass(1, 70);
  const resp::Value totals = json::member(*json::read(all.board().deployment()), "totals");
  const std::string chart = all.board().history().write("", 300'000);
  for (const auto& [measure, value] :
       {std::pair("requests_per_s", 70), {"cpu_percent", 50}, {"hit_percent", 75}}) {
    EXPECT_EQ(json::member(totals, measure).integer, value) << measure;
    EXPECT_EQ(series(chart, measure).back(), value) << measure;
  }
  EXPECT_TRUE(json::member(totals, "lag_ms").is_null());
}

TEST_F(DashboardHistory, a_silent_node_leaves_a_gap_and_a_restart_no_negative_rate) {
  pass(3);
  all.silent("a:1");
  all.later();
  all.later();
  commands = 0;
  pass(2, 5);
  EXPECT_EQ(requests(6'000), (std::vector<std::int64_t>{50, 50, -1, -1, 0, 5}));
  EXPECT_EQ(series(all.board().history().write("", 4'000), "memory_bytes"),
            (std::vector<std::int64_t>{-1, -1, 100, 100}));
}

TEST_F(DashboardHistory, a_second_without_a_look_is_no_gap) {
  pass(3);
  all.later(2'000);
  EXPECT_EQ(requests(3'000), (std::vector<std::int64_t>{50, 50, 50}));
}

TEST_F(DashboardHistory, longer_ranges_have_the_means_of_longer_steps) {
  pass(2'599, 10);  // until a multiple of all steps
  pass(600, 100);
  pass(600, 300);
  pass(30, 8);
  const auto last = [this](UnixMs range, std::size_t size) {
    const std::vector<std::int64_t> values = requests(range);
    EXPECT_EQ(values.size(), size);
    return std::vector(values.end() - 2, values.end());
  };
  EXPECT_EQ(last(3'600'000, 360), (std::vector<std::int64_t>{8, 8}));
  EXPECT_EQ(last(86'400'000, 720), (std::vector<std::int64_t>{300, 8}));
  EXPECT_EQ(last(History::kRangeMax, 504), (std::vector<std::int64_t>{200, 8}));
  EXPECT_EQ(requests(History::kRangeMax).front(), -1);
  EXPECT_EQ(series(all.board().history().write_last_hour(""), "requests_per_s").size(), 360);
}

TEST_F(DashboardHistory, a_range_in_the_past_has_the_finest_steps_that_are_left_of_it) {
  pass(599, 10);  // until a multiple of ten seconds
  pass(40, 200);
  const UnixMs end = all.now() - 10'000;
  const auto fixed = [&] { return all.board().history().write("", 20'000, end, {"a:1", "b:1"}); };
  EXPECT_EQ(series(fixed(), "requests_per_s"), std::vector<std::int64_t>(21, 200));
  pass(600, 10);
  EXPECT_EQ(series(fixed(), "requests_per_s"), std::vector<std::int64_t>(4, 200));
  const resp::Value nodes = json::member(*json::read(fixed()), "nodes");
  ASSERT_EQ(nodes.items.size(), 2U);
  EXPECT_EQ(json::member(nodes.items[0], "requests_per_s").items.at(1).integer, 200);
  EXPECT_EQ(json::member(nodes.items[1], "address").text, "b:1");
  EXPECT_TRUE(json::member(nodes.items[1], "requests_per_s").items.at(1).is_null());
}

TEST_F(DashboardHistory, stored_rows_give_the_same_charts_after_a_restart) {
  pass(400);
  Watching next("redis://a:1");
  for (const auto& row : all.board().history().stored_rows()) next.board().history().add(*row);
  next.later(all.now() + 1'000 - next.now());
  for (const UnixMs range : {300'000, 3'600'000}) {
    const auto values = series(next.board().history().write("a:1", range), "requests_per_s");
    EXPECT_EQ(values[values.size() - 20], 50) << range;
    EXPECT_EQ(values.back(), -1) << range;
  }
}

TEST_F(DashboardHistory, it_goes_on_after_the_clock_was_set_back) {
  pass(100);
  all.later(-60'000);
  pass(25, 7);
  EXPECT_EQ(requests(3'600'000).back(), 7);
}

}  // namespace
}  // namespace banyan::dashboard
