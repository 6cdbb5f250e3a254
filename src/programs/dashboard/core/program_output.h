// Restores and rollouts are the work of banyan-restore and banyan-deploy. These functions turn the
// output of a dry run into a plan, and the output of the real run into the progress of a job.
//
// Threads   None; pure functions.
// Failure   A dry run that has failed gives the program's own message.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/host_services.h"
#include "operations/plan.h"
#include "programs/dashboard/core/operations.h"

namespace banyan::dashboard {

// What a program has printed so far.
struct ProgramReport {
  std::string output = {}, errors = {};
  std::optional<ProgramEnd> end = {};
};

// A program that has been started. The destructor kills it.
class ProgramRun {
 public:
  virtual ~ProgramRun() = default;

  virtual const ProgramReport& look() = 0;
  virtual void stop() = 0;  // asks it to end
};

// Requires: the program has ended. Fails with its message unless it has succeeded.
Result<> check_success(const ProgramReport& report);

struct RestoreRequest {
  std::vector<std::string> arguments;  // without --until, --dry-run and what to do on conflicts
  std::string target;                  // as shown to users
  std::string until;                   // empty: the latest time
  bool replaces;
};
Result<Plan> plan_restore(const RestoreRequest& request, const ProgramReport& dry_run);
// `arguments` are the path of banyan-deploy, "apply" or "restart", the description, and options.
Result<Plan> plan_rollout(std::vector<std::string> arguments, const ProgramReport& dry_run);

// The step and the percentage in the last line of progress of banyan-restore.
Progress restore_progress(const ProgramReport& report);
Progress look_at_program(const Plan& plan, const ProgramReport& report, bool is_cancelled);
// Returns the progress of a job whose dashboard has stopped or is no longer the leader.
Progress interrupted_program(const Plan& plan, Progress last);

}  // namespace banyan::dashboard
