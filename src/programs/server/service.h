// Service: a node as a system service: a background process, its pid file, messages to the
// supervisor, enough file descriptors, syslog, crash reports, and the watchdog. Server knows none
// of this: several nodes may live in one process, or in a simulator.
//
// Threads   The main one.
// Failure   The server's start() fails when there are too few descriptors to serve any client.
//           Everything else that does not work is in the log, and the node serves.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "net/kernel_env.h"
#include "os/crash_report.h"
#include "os/daemon.h"
#include "os/watchdog.h"
#include "programs/server/server.h"

namespace banyan::server {

class Service {
 public:
  // To be called before the process has threads.
  static Result<> enter_background(const config::Process& settings);

  Service(net::KernelEnv& env, Server& server);
  ~Service();
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;

 private:
  Result<> on_phase(Phase phase);
  void report_supervisor();
  void tell_supervisor(std::string state);
  void send_untold();
  void ask_for_patience();
  Result<> fit_clients_max(config::Settings& settings);
  void write_pid_file();
  void remove_pid_file();
  void remove_leftovers();
  void copy_log();
  void set_memory_threads();
  void prepare_report();
  void start_watchdog();
  void follow_container();
  std::string describe_running() const;
  std::size_t name_running(std::span<char> to) const;

  net::KernelEnv& env_;
  Server& server_;
  config::Supervised supervisor_ = config::Supervised::none;
  std::vector<std::string> untold_;  // what the supervisor's socket had no room for, in order
  std::string pid_file_;             // absolute; empty: none was written
  std::shared_ptr<os::SystemLog> system_log_;
  std::unique_ptr<os::CrashReport> report_;
  std::shared_ptr<std::vector<std::atomic<int>>> threads_;  // of the workers, by number
  std::unique_ptr<os::Watchdog> watchdog_;
};

}  // namespace banyan::server
