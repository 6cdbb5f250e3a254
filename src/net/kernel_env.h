// KernelEnv: the Env of env.h over the kernel: one main loop, workers with a thread and a loop
// each, the file system, signals, the log.
//
// Invariants   When run() has returned, the workers' threads have ended, offloaded works have been
//              run and undelivered mail is destroyed. The loops live as long as the Env, so that
//              streams and listeners may be destroyed after run().
// Threads      Made, run and destroyed on one thread, the main one. stop(), process_stats(),
//              files(): any thread; others as env.h says.
// Failure      A process that may have no more threads or descriptors ends when it starts.
#pragma once

#include <array>
#include <atomic>
#include <map>
#include <thread>

#include "base/env.h"
#include "base/host_services.h"
#include "net/epoll_loop.h"
#include "net/resolver.h"
#include "net/tls.h"
#include "os/allowance.h"
#include "os/counted_thread.h"
#include "os/kernel_files.h"
#include "os/log_writer.h"
#include "os/process_title.h"
#include "os/program.h"
#include "os/signals.h"
#include "os/slab_mover.h"
#include "os/thread_pool.h"

namespace banyan::net {

class KernelEnv final : public Env, public HostServices, private Source {
 public:
  KernelEnv();
  ~KernelEnv() override;

  EpollLoop& main_loop() override { return main_loop_; }
  Loop& start_worker(const std::string& name) override;
  bool has_threads() const override { return true; }
  void run_blocking(Task work) override { pool_.add(std::move(work)); }
  unsigned cpu_count() const override { return os::allowed_cores(); }
  Files& files() override { return files_; }
  Result<> set_tls(const TlsOptions& options) override;  // main thread
  // Only for connections to servers, as TlsContext::configure_client() says.
  Result<> set_client_tls(const TlsOptions& options, PeerName server) {
    return tls_.context.configure_client(options, std::move(server));
  }
  // Plugs in an implementation of HttpClient, so that only the programs that call this link it.
  // Call it before any worker is started.
  using HttpClientFactory = Result<std::unique_ptr<HttpClient>> (*)(PollingLoop& loop);
  void set_http_client_factory(HttpClientFactory factory) { http_client_factory_ = factory; }
  Result<std::unique_ptr<HttpClient>> make_http_client(Loop& loop) override;
  UnixMs unix_ms() override;
  std::int64_t unix_us() override;
  void fill_random(std::span<char> to) override;
  void on_signal(Signal signal, Task handler) override;
  std::int64_t process_id() const override;
  ProcessStats process_stats() override;
  std::uint64_t allocated_bytes() override;
  ThreadMemory thread_memory() override;
  SystemFacts system_facts() override;
  std::string allocator_report() override;
  void return_free_memory() override;
  BlockMover* block_mover() override { return slab_mover_.get(); }
  Result<int> oom_score() override;
  Result<> set_oom_score(int score) override;
  void set_process_title(const std::string& title) override { title_.set(title); }
  void write_log_line(Bytes line) override { log_.write(line); }
  Result<> set_log_file(const std::string& path) override { return log_.set_file(path); }
  int log_descriptor() const { return log_.descriptor(); }
  void resolve(const std::string& host, OnIps answer) override;
  Result<std::int64_t> run_program(const std::vector<std::string>& words, OnEnd on_end) override;
  void kill_program(std::int64_t process) override { os::kill_program(process); }
  bool is_program(const std::string& path) override { return os::is_executable(path); }
  int run() override;
  void stop(int exit_code) override;

 private:
  struct Worker;

  void on_ready(std::uint32_t events) override;  // signals
  void wind_up();
  void look_at_programs();

  const int main_thread_;
  const os::CountedThread counted_main_thread_;
  os::KernelFiles files_;
  os::LogWriter log_;
  os::ProcessTitle title_;
  Tls tls_;
  HttpClientFactory http_client_factory_ = nullptr;
  EpollLoop main_loop_;
  std::vector<std::unique_ptr<Worker>> workers_;
  os::SignalWatch signals_;
  SourceId signals_id_;
  std::array<std::shared_ptr<Task>, 4> signal_handlers_;  // shared with a call under way
  std::map<std::int64_t, OnEnd> programs_;
  std::atomic<int> exit_code_ = 0;
  os::ThreadPool pool_;
  Resolver resolver_;  // ends before the loops it answers to
  std::unique_ptr<os::SlabMover> slab_mover_ = os::SlabMover::make();
};

}  // namespace banyan::net
