#include "sim/kernel/sim_env.h"

#include "base/check.h"
#include "base/number.h"

namespace banyan::sim {

SimEnv::SimEnv(const Place& place, Hooks hooks)
    : place_(place),
      hooks_(std::move(hooks)),
      files_(hooks_.disk, process_),
      loop_(place, process_) {}

SimEnv::~SimEnv() { process_->kill(); }

Loop& SimEnv::start_worker(const std::string&) {
  if (!worker_scheduler_) {
    worker_scheduler_ = std::make_unique<WorkerScheduler>(place_, process_);
    loop_.join(*worker_scheduler_);
  }
  workers_.push_back(std::make_unique<SimLoop>(place_, process_, loop_));
  workers_.back()->join(*worker_scheduler_);
  if (loop_.is_started()) workers_.back()->start();
  return *workers_.back();
}

void SimEnv::start() {
  loop_.start();
  for (const auto& worker : workers_) worker->start();
}

void SimEnv::pause_until(Instant world_time) {
  loop_.pause_until(world_time);
  for (const auto& worker : workers_) worker->pause_until(world_time);
  if (worker_scheduler_) worker_scheduler_->pause_until(world_time);
}

void SimEnv::finish_steps() {
  if (worker_scheduler_) worker_scheduler_->finish();
}

void SimEnv::finish_works() {
  loop_.finish_works();
  for (const auto& worker : workers_) worker->finish_works();
}

void SimEnv::fill_random(std::span<char> to) {
  for (char& c : to) c = static_cast<char>(place_.rng.below(256));
}

void SimEnv::on_signal(Signal signal, Task handler) {
  signal_handlers_[signal] = std::move(handler);
}

void SimEnv::deliver(Signal signal) {
  loop_.enqueue_signal([this, signal] { run_handler(signal); });
}

void SimEnv::run_handler(Signal signal) {
  const auto it = signal_handlers_.find(signal);
  if (it == signal_handlers_.end() || !it->second) {
    process_->kill();
    return hooks_.on_stop(128);
  }
  Task handler = std::exchange(it->second, nullptr);  // it may install another one
  handler();
  Task& now_installed = signal_handlers_[signal];
  if (!now_installed) now_installed = std::move(handler);
}

ProcessStats SimEnv::process_stats() {
  ProcessStats stats = stats_;
  stats.allocated_bytes = allocated_bytes();
  const auto us = static_cast<double>(place_.scheduler.now().time_since_epoch().count());
  stats.cpu_user_seconds = stats.main_thread_cpu_user_seconds = us / 1e7;
  return stats;
}

Result<> SimEnv::set_oom_score(int score) {
  if (score < oom_score_min_) return fail(Errc::io, "write the score: Permission denied");
  oom_score_ = score;
  return {};
}

void SimEnv::write_log_line(Bytes line) {
  if (!process_->is_alive()) return;
  hooks_.log.add(line);
  // A failure to write the log is ignored, as on a real machine.
  if (log_file_) static_cast<void>(log_file_->write_all(line));
}

Result<> SimEnv::set_log_file(const std::string& path) {
  log_file_.reset();
  if (!path.empty()) {
    TRY(log_file_, files_.open_append(path));
  }
  return {};
}

void SimEnv::resolve(const std::string& host, OnIps answer) {
  const auto ip = place_.network.ip_of_name(host);
  std::vector<std::string> ips;
  if (ip && !place_.rng.chance(place_.faults.name_failure)) ips.push_back(*ip);
  const Duration delay = draw_exponential(place_.rng, place_.faults.name_delay_mean);
  loop_.call_after(delay, [answer = std::move(answer), ips = std::move(ips)]() mutable {
    answer(std::move(ips));
  });
}

Result<std::int64_t> SimEnv::run_program(const std::vector<std::string>& words, OnEnd on_end) {
  TRY(const std::string text, read_whole_file(files_, words.front()));
  const std::size_t space = text.find(' ');
  const auto length = parse_int(Bytes(text).substr(0, space));
  const auto code = parse_int(trim(Bytes(text).substr(std::min(space, text.size()))));
  if (!length || !code) return fail(Errc::io, "run " + words.front() + ": Exec format error");
  std::string line;
  for (const std::string& word : words) line += word + ' ';
  line.back() = '\n';
  TRY(const std::unique_ptr<File> ran, files_.open_append(words.front() + ".ran"));
  TRY_DO(ran->write_all(line));
  programs_[++last_program_] = std::move(on_end);
  loop_.call_after(std::chrono::milliseconds(*length),
                   [this, process = last_program_, code = static_cast<int>(*code)] {
                     end_program(process, {.exit_code = code});
                   });
  return last_program_;
}

void SimEnv::kill_program(std::int64_t process) {
  loop_.call_after(1ms, [this, process] { end_program(process, {.signal = 9}); });
}

void SimEnv::end_program(std::int64_t process, ProgramEnd end) {
  auto program = programs_.extract(process);
  if (!program.empty()) program.mapped()(end);
}

int SimEnv::run() {
  CHECK(false && "the world runs the loops of its nodes");
  return 0;
}

void SimEnv::stop(int exit_code) {
  if (!process_->may_act() || is_stopping_) return;
  is_stopping_ = true;
  loop_.halt();
  hooks_.on_stop(exit_code);
}

}  // namespace banyan::sim
