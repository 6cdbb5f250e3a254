// Converts jobs to and from records. "plans/7" has the plan and never changes; "jobs/7" has the
// progress.
//
// Threads   None; pure functions.
// Failure   A field that a record lacks gets the value that it has in a new Job.
#pragma once

#include <deque>

#include "programs/dashboard/core/jobs.h"
#include "programs/dashboard/store/store.h"

namespace banyan::dashboard {

std::string write_plan(const Plan& plan);
std::string write_job(const Jobs::Job& job);
// Returns the jobs with the oldest first.
std::deque<Jobs::Job> read_jobs(const Records& records);

// "jobs/7", "plans/7"
std::string job_name(std::uint64_t number);
std::string plan_name(std::uint64_t number);

}  // namespace banyan::dashboard
