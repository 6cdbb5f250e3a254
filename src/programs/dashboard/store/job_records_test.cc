#include "programs/dashboard/store/job_records.h"

#include <gtest/gtest.h>

namespace banyan::dashboard {
namespace {

Jobs::Job move_of_slots(std::uint64_t number) {
  Jobs::Job job{.number = number, .plan = {}, .user = "ann \"a\"", .started = 5};
  job.plan.title = "Move 3 slots to b:1";
  job.plan.steps = {{.orders = {{"a:1", {"CLUSTER", "MIGRATESLOTS"}}},
                     .moves = {{.from = "a:1", .to = "b:1", .slots = {{0, 1}, {7, 7}}}}}};
  job.plan.questions = {{"a:1", {"CLUSTER", "GETSLOTMIGRATIONS"}}};
  job.plan.withdrawal = {{"a:1", {"CLUSTER", "CANCELSLOTMIGRATIONS"}}};
  job.progress = {.state = Progress::State::paused, .text = "1 of 3", .percent = 33};
  job.is_paused = true;
  return job;
}

Records records_of(const std::vector<Jobs::Job>& jobs) {
  Records records;
  for (const Jobs::Job& job : jobs) {
    records[job_name(job.number)] = write_job(job);
    records[plan_name(job.number)] = write_plan(job.plan);
  }
  return records;
}

TEST(DashboardJobs, come_back_as_they_were) {
  const Jobs::Job job = move_of_slots(7);
  const std::deque<Jobs::Job> read = read_jobs(records_of({job}));
  ASSERT_EQ(read.size(), 1U);
  EXPECT_EQ(read[0].number, 7U);
  EXPECT_EQ(read[0].user, job.user);
  EXPECT_EQ(read[0].progress, job.progress);
  EXPECT_TRUE(read[0].is_paused);
  EXPECT_EQ(read[0].plan.id(), job.plan.id());
  EXPECT_EQ(read[0].plan.steps[0].moves[0].slots, job.plan.steps[0].moves[0].slots);
  EXPECT_EQ(read[0].plan.questions[0].words, job.plan.questions[0].words);
  EXPECT_EQ(read[0].plan.withdrawal[0].address, "a:1");
}

TEST(DashboardJobs, of_a_promotion_keep_their_time_limit) {
  Jobs::Job job{.number = 1, .plan = {}, .user = {}, .started = 1};
  job.plan.steps = {{.orders = {{"a:1", {"FAILOVER"}}}}};
  job.plan.promotion = Promotion{.from = "a:1", .to = "b:1"};
  job.plan.timeout = 20s;
  const Plan plan = read_jobs(records_of({job})).at(0).plan;
  EXPECT_EQ(plan.promotion->to, "b:1");
  EXPECT_EQ(plan.timeout, 20s);
}

TEST(DashboardJobs, of_chores_keep_their_kind) {
  Jobs::Job job{.number = 1, .plan = {}, .user = {}, .started = 1};
  job.plan.steps = {{.orders = {{"a:1", {"BGSAVE"}}}}};
  job.plan.is_backup = true;
  job.plan.leaver = "a:1";
  const Plan plan = read_jobs(records_of({job})).at(0).plan;
  EXPECT_TRUE(plan.is_backup);
  EXPECT_EQ(plan.leaver, "a:1");
}

TEST(DashboardJobs, are_in_the_order_of_their_numbers) {
  const auto read = read_jobs(records_of({move_of_slots(10), move_of_slots(9)}));
  ASSERT_EQ(read.size(), 2U);
  EXPECT_EQ(read[0].number, 9U);
}

TEST(DashboardJobs, that_lack_a_part_are_left_out) {
  Records records = records_of({move_of_slots(1), move_of_slots(2), move_of_slots(3)});
  records.erase("plans/1");
  records["plans/2"] = "{}";
  records["jobs/3"] = R"({"step":1})";
  records["jobs/x"] = "{}";
  EXPECT_TRUE(read_jobs(records).empty());
}

}  // namespace
}  // namespace banyan::dashboard
