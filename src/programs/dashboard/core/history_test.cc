// What is kept of the load of two nodes, one of which falls silent and restarts.
#include "programs/dashboard/core/history.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "client/url.h"

namespace banyan::dashboard {
namespace {

struct DashboardHistory : testing::Test {
  Survey survey{*client::parse_url("redis://a:1")};
  History history;
  UnixMs now = 1'000'000;
  int commands = 0;

  void pass(const std::string& run_id) {
    now += History::kInterval;
    commands += 50;
    survey.on_info("a:1",
                   fmt::format("role:master\nrun_id:{}\nused_memory:100\n"
                               "total_commands_processed:{}\nused_cpu_sys:{}.5\nused_cpu_user:0\n",
                               run_id, commands, commands / 10),
                   now);
    survey.conclude(now);
    history.look(survey, now);
  }
};

TEST_F(DashboardHistory, counts_between_two_samples_and_leaves_gaps) {
  pass("1");
  pass("1");
  survey.on_failure("a:1", "silent", now + 1);
  now += History::kInterval;
  history.look(survey, now);
  commands = 0;
  pass("2");
  const std::string expected =
      fmt::format(R"({{"end":{},"interval_ms":10000,"requests_per_s":[null,5,null,null],)"
                  R"("memory_bytes":[100,100,null,100],"behind_bytes":[null,null,null,null],)"
                  R"("cpu_percent":[null,50,null,null]}})",
                  now);
  EXPECT_EQ(history.write("a:1"), expected);
  EXPECT_EQ(history.write(""), expected);
}

TEST_F(DashboardHistory, keeps_an_hour) {
  for (int i = 0; i < 400; ++i) pass("1");
  const std::string all = history.write("a:1");
  EXPECT_EQ(static_cast<std::size_t>(std::ranges::count(all, ',')), 1 + 4 * History::kSamplesMax);
}

}  // namespace
}  // namespace banyan::dashboard
