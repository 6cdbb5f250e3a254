// SimEnv: the Env of one run of one node in the virtual world.
//
// Invariants   After kill() no call has an effect outside the node's own memory, and none fails in
//              a way that a live kernel could not: a dead node can be destroyed in peace.
// Threads      None.
#pragma once

#include <optional>

#include "base/host_services.h"
#include "sim/kernel/logger_lines.h"
#include "sim/kernel/sim_files.h"
#include "sim/kernel/sim_loop.h"

namespace banyan::sim {

class SimEnv final : public Env, public HostServices {
 public:
  // `on_stop` is told once that the node asked to end, or was told to by a signal it ignores.
  struct Hooks {
    Disk& disk;
    LoggerLines& log;
    std::move_only_function<void(int exit_code)> on_stop;
    std::int64_t process_id = 1;
  };
  SimEnv(const Place& place, Hooks hooks);
  ~SimEnv() override;

  Process& process() { return *process_; }
  // The loops begin; until then everything waits.
  void start();
  void pause_until(Instant world_time);
  // Some worker has stopped in the middle of a callback: what it holds is not to be looked at.
  bool is_in_step() const { return worker_scheduler_ && worker_scheduler_->is_in_step(); }
  // All callbacks that have begun come to their ends. To be called before the node is destroyed.
  void finish_steps();
  // Runs the works that still wait, without their ends: a process that ends in peace does.
  void finish_works();
  void deliver(Signal signal);
  // A process without privileges gets no lower score than this.
  void set_oom_score_min(int score) { oom_score_min_ = score; }
  const std::string& process_title() const { return process_title_; }
  void set_process_stats(const ProcessStats& stats) { stats_ = stats; }
  // From now on `meter` tells how much the node has allocated.
  void set_memory_meter(std::function<std::uint64_t()> meter) { memory_meter_ = std::move(meter); }

  Loop& main_loop() override { return loop_; }
  Loop& start_worker(const std::string& name) override;
  bool has_threads() const override { return has_threads_; }
  // For a world that looks for no races, before it creates the node.
  void do_without_threads() { has_threads_ = false; }
  unsigned cpu_count() const override { return cpu_count_; }
  void set_cpu_count(unsigned count) { cpu_count_ = count; }  // before the node is created
  Files& files() override { return files_; }
  UnixMs unix_ms() override { return place_.clock.unix_ms(place_.scheduler.now()); }
  void fill_random(std::span<char> to) override;
  void on_signal(Signal signal, Task handler) override;
  std::int64_t process_id() const override { return hooks_.process_id; }
  ProcessStats process_stats() override;
  std::uint64_t allocated_bytes() override {
    return memory_meter_ ? memory_meter_() : stats_.allocated_bytes;
  }
  SystemFacts system_facts() override { return {.system = "Simulated", .executable = "/banyan"}; }
  std::string allocator_report() override { return {}; }
  void return_free_memory() override {}
  Result<int> oom_score() override { return oom_score_; }
  Result<> set_oom_score(int score) override;
  void set_process_title(const std::string& title) override { process_title_ = title; }
  void write_log_line(Bytes line) override;
  Result<> set_log_file(const std::string& path) override;
  void resolve(const std::string& host, OnIps answer) override;
  // A program of this world is a file with two numbers: how many ms it takes, and what it ends
  // with. What it was given is added to the file <path>.ran.
  Result<std::int64_t> run_program(const std::vector<std::string>& words, OnEnd on_end) override;
  void kill_program(std::int64_t process) override;
  bool is_program(const std::string& path) override { return files_.exists(path); }
  int run() override;
  void stop(int exit_code) override;

 private:
  bool has_real_time() const override { return false; }
  void run_handler(Signal signal);
  void end_program(std::int64_t process, ProgramEnd end);

  Place place_;
  Hooks hooks_;
  std::shared_ptr<Process> process_ = std::make_shared<Process>();
  SimFiles files_;
  std::unique_ptr<WorkerScheduler> worker_scheduler_;  // null while there is one worker
  SimLoop loop_;
  std::vector<std::unique_ptr<SimLoop>> workers_;  // the others
  std::map<Signal, Task> signal_handlers_;
  std::map<std::int64_t, OnEnd> programs_;
  std::int64_t last_program_ = 1000;
  std::unique_ptr<File> log_file_;
  ProcessStats stats_{.resident_bytes = 16 << 20,
                      .allocated_bytes = 1 << 20,
                      .total_memory_bytes = std::uint64_t{8} << 30};
  std::function<std::uint64_t()> memory_meter_;
  int oom_score_ = 0, oom_score_min_ = -1000;
  std::string process_title_;
  bool is_stopping_ = false;
  unsigned cpu_count_ = 1;
  bool has_threads_ = true;
};

}  // namespace banyan::sim
