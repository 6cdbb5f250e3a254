// Jobs whose work is done by a program.
#include <algorithm>

#include "programs/dashboard/core/jobs.h"

namespace banyan::dashboard {

void Jobs::run_program(Job& job) {
  const auto ignore = [](const Result<>&) {};
  if (job.is_withdrawn)
    return update(job, {.state = Progress::State::cancelled, .text = "Nothing was changed."},
                  ignore);
  Result<std::shared_ptr<ProgramRun>> started = launch(job.plan.arguments);
  if (!started)
    return update(job, {.state = Progress::State::failed, .text = started.error().describe()},
                  ignore);
  job.program = *std::move(started);
  watch_program(job.run, kIntervalMin);
}

void Jobs::watch_program(std::uint64_t run, Duration interval) {
  Job* const job = find_running(run);
  if (job == nullptr) return;
  Progress progress = look_at_program(job->plan, job->program->look(), job->is_withdrawn);
  if (progress.state != Progress::State::running) job->program.reset();
  loop_.call_after(
      interval, [this, run, interval] { watch_program(run, std::min(interval * 2, kInterval)); });
  if (progress != job->progress) update(*job, std::move(progress), [](const Result<>&) {});
}

}  // namespace banyan::dashboard
