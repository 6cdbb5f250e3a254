// Jobs: executes plans and tracks their progress.
//
// A resumed job asks the servers how far they are, because no record can tell whether a command ran
// just before a crash. An order must therefore be harmless if it arrives twice or late.
//
// How it works  A job sends the orders of one step, polls until the step has finished, and
//               continues with the next step unless it is paused or cancelled. The job is persisted
//               before each step, so that a restarted dashboard or another dashboard can resume it
//               from there. A job that runs a program is not resumed but marked as failed, because
//               the program has ended together with its dashboard.
// Invariants    At most kJobsMax jobs are kept, but a running job is never dropped. Job numbers
//               increase. The servers finish a step that they have begun even if this process ends.
//               No order is sent for a job that could not be persisted.
// Threads       The event loop's thread.
// Failure       The progress text of a failed job has the cause.
#pragma once

#include <deque>
#include <string>

#include "operations/plan.h"
#include "programs/dashboard/core/operations.h"
#include "programs/dashboard/core/program_output.h"

namespace banyan::dashboard {

class Jobs {
 public:
  static constexpr std::size_t kJobsMax = 50;
  static constexpr Duration kIntervalMin = 100ms, kInterval = 1s;

  struct Job {
    std::uint64_t number;
    Plan plan;
    std::string user;
    UnixMs started, ended = 0;  // `ended` is 0 while the job is running or paused
    std::size_t step = 0;
    Progress progress = {};
    bool is_paused = false, is_withdrawn = false;  // requested by a user; takes effect later
    std::uint64_t run = 0;  // changes each time the job is resumed; 0: it does not run here
    std::optional<Instant> unanswered_since = {};  // since when polls have failed
    // When it was begun or continued, and its percentage at that time. Used for the time left.
    std::optional<std::pair<Instant, int>> paced_from = {};
    std::shared_ptr<ProgramRun> program = {};  // null unless its program runs here

    std::vector<const char*> actions() const;  // the actions that are possible now
  };
  using OnKept = std::move_only_function<void(Result<> kept)>;
  using OnStarted = std::move_only_function<void(Result<std::uint64_t> number)>;
  // `on_change` receives all jobs as JSON. `on_end` is called once for each job. `keep` persists a
  // job for take_up().
  struct Listener {
    std::function<void(const std::string& json)> on_change;
    std::function<void(const Job& job)> on_end;
    std::function<void(const Job& job, OnKept on_kept)> keep;
  };

  Jobs(Loop& loop, const Survey& survey, Caller& caller, Listener listener)
      : loop_(loop), survey_(survey), caller_(caller), listener_(std::move(listener)) {}

  // Must be set before a plan with a program is started.
  std::function<Result<std::shared_ptr<ProgramRun>>(const std::vector<std::string>& arguments)>
      launch;

  void start(Plan plan, std::string user, OnStarted on_started);
  // These return an error at once if the job's state does not allow the action.
  Result<> pause(std::uint64_t number, OnKept on_kept);  // after the current step
  Result<> go_on(std::uint64_t number, OnKept on_kept);
  Result<> cancel(std::uint64_t number, OnKept on_kept);
  Result<Plan> plan_undo(std::uint64_t number);
  std::string list() const;  // JSON, the newest last
  bool has(std::uint64_t number) const;
  Result<> check_idle() const;  // fails, and names the job, if one has not ended
  const std::deque<Job>& all() const { return jobs_; }

  // Replaces all jobs with those of another dashboard, which executes them.
  void follow(std::deque<Job> jobs);
  // Like follow(), but this dashboard resumes the jobs that are running.
  void take_up(std::deque<Job> jobs);

 private:
  static constexpr Duration kResumeTimeout = 10s, kUnansweredMax = 60s;

  Job* find_running(std::uint64_t run);
  Result<Job*> find(std::uint64_t number, Bytes action);
  void begin_step(Job& job, OnKept on_kept);
  void give_orders(const Job& job);
  void resume(std::uint64_t run, Instant deadline);
  void give_again(const Job& job, std::vector<Order> orders, Instant deadline);
  void go_on_after(const std::vector<resp::Value>& given, std::uint64_t run, Instant deadline);
  void look(std::uint64_t run, Duration interval);
  void check_progress(Job& job, const std::vector<resp::Value>& replies, Duration interval);
  void estimate_time_left(Job& job, Progress& progress) const;
  void roll_back(const Job& job, const std::vector<Order>& orders, Progress failure);
  void run_program(Job& job);
  void watch_program(std::uint64_t run, Duration interval);
  bool is_unanswered(Job& job, const std::vector<resp::Value>& replies) const;
  bool is_late(const Job& job) const;
  void update(Job& job, Progress progress, OnKept on_kept);

  Loop& loop_;
  const Survey& survey_;
  Caller& caller_;
  const Listener listener_;
  std::uint64_t last_number_ = 0, last_run_ = 0;
  std::deque<Job> jobs_;
};

const char* name_of(Progress::State state);

}  // namespace banyan::dashboard
