#include "net/kernel_env.h"

#include <pthread.h>
#include <unistd.h>

#include "base/check.h"
#include "base/http_client.h"
#include "os/long_slices.h"
#include "os/process.h"

namespace banyan::net {

namespace {
constexpr Duration kProgramPause = 50ms;  // between two looks at whether a program has ended
}

struct KernelEnv::Worker {
  Worker(Resolver& resolver, Tls& tls) : loop(resolver, tls) {}

  EpollLoop loop;
  std::thread thread;
};

KernelEnv::KernelEnv()
    : main_thread_(os::thread_id()),
      main_loop_(resolver_, tls_),
      signals_id_(main_loop_.poller().enroll(*this)) {
  os::ignore_failed_writes();
  CHECK(main_loop_.poller().watch(signals_id_, signals_.descriptor(), 0, EPOLLIN) == 0);
}

KernelEnv::~KernelEnv() {
  wind_up();
  tls_.handshakes.reset();  // before their loop
}

Loop& KernelEnv::start_worker(const std::string& name) {
  Worker& worker = *workers_.emplace_back(std::make_unique<Worker>(resolver_, tls_));
  const os::SignalBlock block;
  worker.thread = std::thread([&loop = worker.loop, name = name.substr(0, 15)] {
    ::pthread_setname_np(::pthread_self(), name.c_str());
    const os::CountedThread counted;
    loop.run();
  });
  return worker.loop;
}

Result<> KernelEnv::set_tls(const TlsOptions& options) {
  TRY_DO(tls_.context.configure(options));
  if (tls_.handshakes != nullptr) return {};
  Loop& loop = start_worker("tls-handshakes");
  loop.post([] { os::ask_for_long_slices(); });
  tls_.handshakes = std::make_unique<TlsHandshakes>(loop);
  return {};
}

Result<std::unique_ptr<HttpClient>> KernelEnv::make_http_client(Loop& loop) {
  if (http_client_factory_ == nullptr) return Env::make_http_client(loop);
  return http_client_factory_(static_cast<PollingLoop&>(loop));
}

UnixMs KernelEnv::unix_ms() { return os::unix_ms_now(); }

std::int64_t KernelEnv::unix_us() { return os::unix_us_now(); }

void KernelEnv::fill_random(std::span<char> to) { os::fill_random(to); }

void KernelEnv::on_signal(Signal signal, Task handler) {
  signal_handlers_.at(static_cast<std::size_t>(signal)) =
      std::make_shared<Task>(std::move(handler));
  signals_.add(signal);
}

void KernelEnv::on_ready(std::uint32_t) {
  for (const Signal signal : signals_.take()) {
    const std::shared_ptr<Task> handler = signal_handlers_.at(static_cast<std::size_t>(signal));
    if (handler) (*handler)();
  }
}

std::int64_t KernelEnv::process_id() const { return ::getpid(); }

ProcessStats KernelEnv::process_stats() { return os::process_stats(main_thread_); }

std::uint64_t KernelEnv::allocated_bytes() { return os::allocated_bytes(); }

ThreadMemory KernelEnv::thread_memory() { return os::thread_memory(); }

SystemFacts KernelEnv::system_facts() { return os::system_facts(); }

std::string KernelEnv::allocator_report() { return os::allocator_report(); }

void KernelEnv::return_free_memory() { os::return_free_memory(); }

Result<int> KernelEnv::oom_score() { return os::oom_score(); }

Result<> KernelEnv::set_oom_score(int score) { return os::set_oom_score(score); }

void KernelEnv::resolve(const std::string& host, OnIps answer) {
  resolver_.resolve(host, 0, main_loop_,
                    [answer = std::move(answer)](Result<std::vector<IpAddress>> found) mutable {
                      std::vector<std::string> ips;
                      if (found)
                        for (const IpAddress& ip : *found) ips.push_back(ip.to_address().host);
                      answer(std::move(ips));
                    });
}

Result<std::int64_t> KernelEnv::run_program(const std::vector<std::string>& words, OnEnd on_end) {
  TRY(const std::int64_t process, os::start_program(words));
  if (programs_.empty()) main_loop_.call_after(kProgramPause, [this] { look_at_programs(); });
  programs_[process] = std::move(on_end);
  return process;
}

void KernelEnv::look_at_programs() {
  std::vector<std::pair<OnEnd, ProgramEnd>> ended;
  for (auto program = programs_.begin(); program != programs_.end();) {
    const auto end = os::take_program_end(program->first);
    if (end) ended.emplace_back(std::move(program->second), *end);
    program = end ? programs_.erase(program) : std::next(program);
  }
  if (!programs_.empty()) main_loop_.call_after(kProgramPause, [this] { look_at_programs(); });
  for (auto& [on_end, end] : ended) on_end(end);
}

int KernelEnv::run() {
  main_loop_.run();
  wind_up();
  return exit_code_;
}

void KernelEnv::stop(int exit_code) {
  exit_code_ = exit_code;
  main_loop_.stop();
}

void KernelEnv::wind_up() {
  for (const auto& worker : workers_) worker->loop.stop();
  for (const auto& worker : workers_)
    if (worker->thread.joinable()) worker->thread.join();
  main_loop_.drain_background();
  for (const auto& worker : workers_) worker->loop.drain_background();
  pool_.drain();
  // Mail may own anything, streams of other loops too: all of it goes while every loop is there.
  bool had_mail = true;
  while (had_mail) {
    had_mail = main_loop_.drop_mail();
    for (const auto& worker : workers_) had_mail |= worker->loop.drop_mail();
  }
}

}  // namespace banyan::net
