// Resumes jobs that were started by another dashboard, or by this one before a restart.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "programs/dashboard/core/interruption.h"
#include "programs/dashboard/core/jobs.h"

namespace banyan::dashboard {

bool Jobs::has(std::uint64_t number) const {
  return std::ranges::find(jobs_, number, &Job::number) != jobs_.end();
}

void Jobs::follow(std::deque<Job> jobs) {
  DCHECK(std::ranges::is_sorted(jobs, {}, &Job::number));
  jobs_ = std::move(jobs);
  if (!jobs_.empty()) last_number_ = jobs_.back().number;
  listener_.on_change(list());
}

void Jobs::take_up(std::deque<Job> jobs) {
  follow(std::move(jobs));
  for (Job& job : jobs_) {
    if (job.ended != 0) continue;
    job.run = ++last_run_;
    if (!job.plan.program.empty()) {
      update(job, interrupted_program(job.plan, job.progress), [](const Result<>&) {});
    } else if (job.progress.state == Progress::State::running) {
      resume(job.run, loop_.now() + kResumeTimeout);
    }
  }
}

// It is not known whether the orders of the current step were sent, so only those that have had no
// effect are sent again. The job first waits until the survey knows its servers, because until then
// every order would seem to have had no effect.
void Jobs::resume(std::uint64_t run, Instant deadline) {
  const Job* job = find_running(run);
  if (job == nullptr) return;
  if (!is_seen(job->plan, survey_) && loop_.now() < deadline) {
    loop_.call_after(kIntervalMin, [this, run, deadline] { resume(run, deadline); });
    return;
  }
  caller_.call_each(questions_after_interruption(job->plan), false,
                    [this, run, deadline](const std::vector<resp::Value>& replies) {
                      const Job* asked = find_running(run);
                      if (asked == nullptr) return;
                      std::vector<Order> missing;
                      if (!asked->is_withdrawn && !is_late(*asked))
                        missing = missing_orders(asked->plan, asked->step, survey_, replies);
                      if (missing.empty()) return go_on_after({}, run, deadline);
                      give_again(*asked, std::move(missing), deadline);
                    });
}

// The orders are sent only if the Store accepts a write of the job, because another dashboard may
// have become the leader.
void Jobs::give_again(const Job& job, std::vector<Order> orders, Instant deadline) {
  listener_.keep(job, [this, run = job.run, orders = std::move(orders),
                       deadline](const Result<>& kept) mutable {
    if (find_running(run) == nullptr) return;
    if (!kept) {
      loop_.call_after(kInterval, [this, run, deadline] { resume(run, deadline); });
      return;
    }
    caller_.call_each(std::move(orders), false, [this, run, deadline](const auto& given) {
      go_on_after(given, run, deadline);
    });
  });
}

// A source refuses to move slots that it has just handed over. The survey may not have seen that
// handover yet, so a refusal is retried.
void Jobs::go_on_after(const std::vector<resp::Value>& given, std::uint64_t run, Instant deadline) {
  Job* job = find_running(run);
  if (job == nullptr) return;
  const auto refusal = std::ranges::find_if(given, &resp::Value::is_error);
  // If a refused BGSAVE were ignored, the backup would look finished.
  const bool matters = refusal != given.end() &&
                       (job->plan.moves_slots() ||
                        (job->plan.is_backup && !refusal->text.contains("already in progress")));
  if (!matters) return look(run, kIntervalMin);
  if (loop_.now() < deadline) {
    loop_.call_after(kInterval, [this, run, deadline] { resume(run, deadline); });
    return;
  }
  update(*job, {.state = Progress::State::failed, .text = refusal->text}, [](const Result<>&) {});
}

}  // namespace banyan::dashboard
