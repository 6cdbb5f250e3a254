// Jobs: the plans that are carried out, and how far they are.
//
// How it works  A job gives the orders of one step, looks until that has reached its end, and goes
//               on with the next one, unless it is paused or cancelled. Before each step the job is
//               kept, so that another start, or another dashboard, takes it up from there.
//               A job that runs a program is not taken up: the program has ended with its
//               dashboard, and the job is marked as failed.
// Invariants    At most kJobsMax jobs are kept; those that run are never forgotten. Their numbers
//               grow. The servers finish the step that they have begun also without this process.
//               No order is given for a job that could not be kept.
// Threads       The loop's.
// Failure       A job says why it has failed.
#pragma once

#include <deque>
#include <string>

#include "operations/plan.h"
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
    UnixMs started, ended = 0;  // 0: it runs, or pauses
    std::size_t step = 0;
    Progress progress = {};
    bool is_paused = false, is_withdrawn = false;  // as users wish; true of a job a bit later
    std::uint64_t run = 0;  // differs each time it is taken up; 0: it is not carried out here
    std::optional<Instant> unanswered_since = {};  // a server has not reported the progress since
    // When it was begun or continued, and its percentage at that time. Used for the time left.
    std::optional<std::pair<Instant, int>> paced_from = {};
    std::shared_ptr<ProgramRun> program = {};  // null unless its program runs here

    std::vector<const char*> actions() const;  // what may be done with it
  };
  using OnKept = std::move_only_function<void(Result<> kept)>;
  using OnStarted = std::move_only_function<void(Result<std::uint64_t> number)>;
  // `on_change`: with all jobs as JSON. `on_end`: once for each job. `keep`: for take_up().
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
  // An error at once: it is not possible.
  Result<> pause(std::uint64_t number, OnKept on_kept);  // after the step that runs
  Result<> go_on(std::uint64_t number, OnKept on_kept);
  Result<> cancel(std::uint64_t number, OnKept on_kept);
  Result<Plan> plan_undo(std::uint64_t number);
  std::string list() const;  // JSON, the newest last
  bool has(std::uint64_t number) const;
  Result<> check_idle() const;  // fails, and names the job, if one has not ended
  const std::deque<Job>& all() const { return jobs_; }

  // In place of all that are here: the jobs of another dashboard, which carries them out.
  void follow(std::deque<Job> jobs);
  // The same, and goes on with those that run.
  void take_up(std::deque<Job> jobs);

 private:
  static constexpr Duration kPatience = 10s, kUnansweredMax = 60s;

  Job* find_running(std::uint64_t run);
  Result<Job*> find(std::uint64_t number, Bytes action);
  void begin_step(Job& job, OnKept on_kept);
  void give_orders(const Job& job);
  void resume(std::uint64_t run, Instant deadline);
  void give_again(const Job& job, std::vector<Order> orders, Instant deadline);
  void go_on_after(const std::vector<resp::Value>& given, std::uint64_t run, Instant deadline);
  void look(std::uint64_t run, Duration interval);
  void judge(Job& job, const std::vector<resp::Value>& replies, Duration interval);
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
