#include "os/watchdog.h"

#include <cxxabi.h>
#include <execinfo.h>
#include <fmt/format.h>
#include <pthread.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstdlib>
#include <mutex>

#include "os/process.h"
#include "os/stack.h"

namespace banyan::os {

namespace {

constexpr std::size_t kFramesOfHandler = 2;  // the handler, and what calls it
constexpr auto kPatience = std::chrono::milliseconds(500);

int watchdog_signal() { return SIGRTMIN; }

std::string demangled(const char* name) {
  int status = 0;
  const std::unique_ptr<char, decltype(&std::free)> text(
      abi::__cxa_demangle(name, nullptr, nullptr, &status), &std::free);
  return status == 0 ? text.get() : name;
}

}  // namespace

// What is known of one loop's thread. The loop's tasks share it, since they may run late.
struct Watchdog::Sample {
  const Options* options = nullptr;
  std::atomic<std::uint64_t> beats = 0;  // that the loop has run
  std::atomic<int> thread_id = 0;        // 0: the loop does not run yet
  pthread_t thread{};
  std::atomic<bool> is_taken = false;
  std::array<void*, 64> frames{};
  std::size_t frame_count = 0;
  std::array<char, 256> text{};
  std::size_t text_size = 0;

  static void on_signal(int, siginfo_t* info, void*) {
    if (info->si_code != SI_QUEUE || info->si_pid != ::getpid()) return;
    const int error = errno;
    Sample& sample = *static_cast<Sample*>(info->si_value.sival_ptr);
    const int count = ::backtrace(sample.frames.data(), static_cast<int>(sample.frames.size()));
    sample.frame_count = static_cast<std::size_t>(std::max(count, 0));
    sample.text_size = sample.options->describe(sample.text);
    sample.is_taken.store(true, std::memory_order_release);
    errno = error;
  }

  // On the loop's thread.
  void beat() {
    if (thread_id == 0) {
      thread = ::pthread_self();
      thread_id = os::thread_id();
    }
    ++beats;
  }
};

struct Watchdog::Watched {
  Loop* loop;
  std::shared_ptr<Sample> sample;
  std::uint64_t beats_sent = 0;
  std::chrono::steady_clock::time_point sent_at{};
  bool is_reported = false;
};

Watchdog::Watchdog(Options options) : options_(std::move(options)) {
  std::array<void*, 1> frame;
  ::backtrace(frame.data(), 1);  // loads what it needs, which takes memory
  struct sigaction action{};
  action.sa_sigaction = Sample::on_signal;
  action.sa_flags = SA_SIGINFO | SA_RESTART;
  ::sigaction(watchdog_signal(), &action, nullptr);
}

Watchdog::~Watchdog() {
  set_period(std::chrono::milliseconds(0));
  ::signal(watchdog_signal(), SIG_IGN);  // drops one that is still on its way
}

void Watchdog::set_period(std::chrono::milliseconds period) {
  thread_ = {};  // asks it to stop, and waits
  if (period.count() == 0) return;
  if (watched_.empty())
    for (Loop* loop : options_.loops)
      watched_.push_back(
          std::make_unique<Watched>(Watched{loop, std::make_shared<Sample>(&options_)}));
  thread_ = std::jthread([this, period](const std::stop_token& stop) { watch(stop, period); });
}

void Watchdog::watch(const std::stop_token& stop, std::chrono::milliseconds period) {
  std::mutex mutex;
  std::condition_variable_any stopped;
  std::unique_lock lock(mutex);
  while (!stop.stop_requested()) {
    for (const auto& watched : watched_) look_at(*watched, period);
    (void)stopped.wait_for(lock, stop, period / 4, [] { return false; });
  }
}

void Watchdog::look_at(Watched& watched, std::chrono::milliseconds period) {
  const auto now = std::chrono::steady_clock::now();
  Sample& sample = *watched.sample;
  if (sample.beats == watched.beats_sent) {
    ++watched.beats_sent;
    watched.sent_at = now;
    watched.is_reported = false;
    watched.loop->post([shared = watched.sample] { shared->beat(); });
  } else if (now - watched.sent_at > period && !watched.is_reported && sample.thread_id != 0) {
    watched.is_reported = true;
    report(sample, period);
  }
}

void Watchdog::report(Sample& sample, std::chrono::milliseconds period) {
  sample.is_taken = false;
  const auto until = std::chrono::steady_clock::now() + kPatience;
  (void)::pthread_sigqueue(sample.thread, watchdog_signal(), {.sival_ptr = &sample});
  while (!sample.is_taken.load(std::memory_order_acquire)) {
    if (std::chrono::steady_clock::now() > until)
      return options_.report(
          fmt::format("--- WATCHDOG TIMER EXPIRED --- Thread {} has been busy for more than {} ms. "
                      "It cannot be interrupted for a stack trace, and may be waiting for a disk.",
                      sample.thread_id.load(), period.count()));
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  options_.report(
      fmt::format("--- WATCHDOG TIMER EXPIRED --- Thread {} has been busy for more than {} ms, "
                  "with {}. Its stack trace follows:",
                  sample.thread_id.load(), period.count(),
                  std::string_view(sample.text.data(), sample.text_size)));
  for (std::size_t i = kFramesOfHandler; i < sample.frame_count; ++i) {
    const Place place = find_place(sample.frames[i], options_.program_file.c_str());
    options_.report(place.file == nullptr ? fmt::format("  {}", sample.frames[i])
                                          : fmt::format("  {} +{:#x} {}", place.file, place.offset,
                                                        demangled(place.function)));
  }
}

}  // namespace banyan::os
