// Jobs as records: "plans/7", which never changes, and "jobs/7", how far it is.
//
// Threads   None; pure functions.
// Failure   What a record lacks is as in a new Job.
#pragma once

#include <deque>

#include "programs/dashboard/core/jobs.h"
#include "programs/dashboard/store/store.h"

namespace banyan::dashboard {

std::string write_plan(const Plan& plan);
std::string write_job(const Jobs::Job& job);
// The oldest first.
std::deque<Jobs::Job> read_jobs(const Records& records);

// "jobs/7", "plans/7"
std::string job_name(std::uint64_t number);
std::string plan_name(std::uint64_t number);

}  // namespace banyan::dashboard
