// Programs: runs banyan-backup, banyan-restore and banyan-deploy, which are installed beside the
// dashboard, as child processes.
//
// Their code is not linked into the dashboard, so that a restore which runs out of memory does not
// end the monitoring. The page also shows the same plans and errors as the commands do.
//
// Vocabulary   An *inquiry* is a run that changes nothing: a listing or a dry run. It may take
//              longer than a request, so the client repeats its request until the run has ended.
// Invariants   No shell is involved, and the password of the servers is on no command line. At
//              most one inquiry of each topic runs. It is killed once nobody asks for it any more.
// Threads      The main loop's thread, which never waits for a program.
// Failure      A program that cannot be started is an error. All else is in its report.
#pragma once

#include <map>

#include "programs/dashboard/core/jobs.h"
#include "programs/dashboard/program_options.h"

namespace banyan::dashboard {

class Programs {
 public:
  using Words = std::vector<std::string>;
  using OnReport = std::function<void(const Result<ProgramReport>& report)>;

  // Registers itself with `jobs` as the launcher of programs.
  Programs(Env& env, ProgramOptions options, client::Login login, Jobs& jobs);

  const ProgramOptions& options() const { return options_; }
  std::string path_of(Bytes program) const;
  // The URL by which a program reaches a server with the dashboard's login.
  Result<std::string> url_of(const std::string& address) const;

  // Starts the inquiry or joins it, and reports when it has ended or after a few seconds. A user's
  // new inquiry replaces that user's former one, but is refused while that of another user runs.
  void inquire(const std::string& topic, const std::string& user, const Words& words,
               OnReport on_report);

 private:
  struct Inquiry {
    std::string user;
    Words words;
    std::shared_ptr<ProgramRun> run;  // null after it was replaced
    Instant asked;
  };

  Result<std::shared_ptr<ProgramRun>> launch(const Words& words);
  void await(const std::shared_ptr<Inquiry>& inquiry, Instant deadline, OnReport on_report);
  void drop_abandoned();

  Loop& loop_;
  const ProgramOptions options_;
  const client::Login login_;
  const std::string folder_;
  std::map<std::string, std::shared_ptr<Inquiry>> inquiries_;  // by topic
};

}  // namespace banyan::dashboard
