#include "os/process.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <malloc.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/utsname.h>
#include <unistd.h>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <string>

#include "base/check.h"
#include "os/allowance.h"
#include "os/counted_thread.h"
#include "os/descriptor.h"
#include "os/mapped_pages.h"

// Null where the program is not linked with jemalloc, or not with a sanitizer.
extern "C" {
[[gnu::weak]] int mallctl(const char*, void*, std::size_t*, void*, std::size_t);
[[gnu::weak]] void malloc_stats_print(void (*)(void*, const char*), void*, const char*);
[[gnu::weak]] std::size_t __sanitizer_get_current_allocated_bytes();
}

namespace banyan::os {
namespace {

// The beginning of a small file of /proc; empty when it cannot be read.
std::string read_proc(const std::string& path) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::array<char, 1024> text;
  const ssize_t count = file.is_open() ? ::read(file.get(), text.data(), text.size()) : 0;
  return std::string(text.data(), count > 0 ? static_cast<std::size_t>(count) : 0);
}

// Pages that were moved to disk and read again belong to the kernel's cache of files, which it can
// drop at any time. While there are such pages, those of all mapped files are left out.
std::uint64_t resident_bytes() {
  unsigned long long total_pages = 0, resident_pages = 0, file_pages = 0;
  if (std::sscanf(read_proc("/proc/self/statm").c_str(), "%llu %llu %llu", &total_pages,
                  &resident_pages, &file_pages) != 3)
    return 0;
  if (has_pages_on_disk()) resident_pages -= file_pages;
  return resident_pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

std::uint64_t jemalloc_figure(const char* name) {
  std::size_t value = 0, size = sizeof value;
  return mallctl(name, &value, &size, nullptr, 0) == 0 ? value : 0;
}

// Of an allocator that does not count by thread.
std::uint64_t total_allocated_bytes() {
  if (__sanitizer_get_current_allocated_bytes) return __sanitizer_get_current_allocated_bytes();
  const struct mallinfo2 info = ::mallinfo2();
  return info.uordblks + info.hblkhd;
}

// jemalloc may add a page to each allocation of 16 KB or more, so that these begin at different
// offsets. Moving data cannot free such a page, so it must not count as fragmentation.
std::uint64_t padding_bytes() {
  bool pads = false;
  std::size_t size = sizeof pads;
  if (mallctl("config.cache_oblivious", &pads, &size, nullptr, 0) != 0 || !pads) return 0;
  // Arena 4096 stands for all of them.
  const std::uint64_t large = jemalloc_figure("stats.arenas.4096.large.nmalloc") -
                              jemalloc_figure("stats.arenas.4096.large.ndalloc");
  return large * jemalloc_figure("arenas.page");
}

void add_allocator_figures(ProcessStats& stats) {
  if (mallctl) {
    std::uint64_t epoch = 1;  // writing it makes jemalloc add up its statistics anew
    mallctl("epoch", nullptr, nullptr, &epoch, sizeof epoch);
    stats.allocator_allocated_bytes = jemalloc_figure("stats.allocated");
    stats.allocator_active_bytes = jemalloc_figure("stats.active");
    stats.allocator_active_bytes -= std::min(padding_bytes(), stats.allocator_active_bytes);
    stats.allocator_resident_bytes = jemalloc_figure("stats.resident");
  }
  if (stats.allocator_allocated_bytes == 0) {
    stats.allocator_allocated_bytes = stats.allocator_active_bytes = total_allocated_bytes();
    stats.allocator_resident_bytes = stats.resident_bytes;
  }
  const std::uint64_t counted = CountedThread::all_bytes();
  stats.allocated_bytes = counted != 0 ? counted : stats.allocator_allocated_bytes;
}

double seconds(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

void add_main_thread_times(int main_thread, ProcessStats& stats) {
  if (main_thread == thread_id()) {
    rusage usage{};
    ::getrusage(RUSAGE_THREAD, &usage);
    stats.main_thread_cpu_user_seconds = seconds(usage.ru_utime);
    stats.main_thread_cpu_system_seconds = seconds(usage.ru_stime);
    return;
  }
  const std::string text = read_proc(fmt::format("/proc/self/task/{}/stat", main_thread));
  // The second field is the thread's name, which may hold spaces and brackets.
  const auto name_end = text.rfind(')');
  unsigned long long user_ticks = 0, system_ticks = 0;
  if (name_end == std::string::npos ||
      std::sscanf(text.c_str() + name_end + 1,
                  " %*c %*d %*d %*d %*d %*d %*u %*u %*u %*u %*u %llu %llu", &user_ticks,
                  &system_ticks) != 2)
    return;
  const auto ticks_per_second = static_cast<double>(::sysconf(_SC_CLK_TCK));
  stats.main_thread_cpu_user_seconds = static_cast<double>(user_ticks) / ticks_per_second;
  stats.main_thread_cpu_system_seconds = static_cast<double>(system_ticks) / ticks_per_second;
}

}  // namespace

Instant monotonic_now() {
  timespec time;
  ::clock_gettime(CLOCK_MONOTONIC, &time);
  return Instant(std::chrono::seconds(time.tv_sec) +
                 std::chrono::microseconds(time.tv_nsec / 1000));
}

UnixMs unix_ms_now() { return unix_us_now() / 1000; }

std::int64_t unix_us_now() {
  timespec time;
  ::clock_gettime(CLOCK_REALTIME, &time);
  return static_cast<std::int64_t>(time.tv_sec) * 1'000'000 + time.tv_nsec / 1000;
}

int thread_id() { return ::gettid(); }

std::uint64_t allocated_bytes() {
  if (const std::uint64_t counted = CountedThread::all_bytes(); counted != 0) return counted;
  return total_allocated_bytes();
}

ProcessStats process_stats(int main_thread) {
  ProcessStats stats;
  stats.resident_bytes = resident_bytes();
  add_allocator_figures(stats);
  stats.total_memory_bytes = allowed_memory_bytes();
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  stats.cpu_user_seconds = seconds(usage.ru_utime);
  stats.cpu_system_seconds = seconds(usage.ru_stime);
  add_main_thread_times(main_thread, stats);
  return stats;
}

SystemFacts system_facts() {
  SystemFacts facts;
  utsname name{};
  ::uname(&name);
  facts.system = fmt::format("{} {} {}", name.sysname, name.release, name.machine);
  std::array<char, 4096> path;
  const ssize_t length = ::readlink("/proc/self/exe", path.data(), path.size());
  if (length > 0) facts.executable.assign(path.data(), static_cast<std::size_t>(length));
  return facts;
}

std::string allocator_report() {
  std::string report;
  if (malloc_stats_print)
    malloc_stats_print(
        [](void* to, const char* text) { static_cast<std::string*>(to)->append(text); }, &report,
        "");
  return report;
}

void return_free_memory() {
  // 4096 stands for all arenas (MALLCTL_ARENAS_ALL).
  if (mallctl) {
    mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0);
  } else {
    ::malloc_trim(0);
  }
}

// Half of jemalloc's default: deleted data should not look like a leak in what operators watch.
constexpr ssize_t kDecayMs = 5000;

void set_decay() {
  ssize_t decay = kDecayMs;
  mallctl("arenas.dirty_decay_ms", nullptr, nullptr, &decay, sizeof decay);  // of those to come
  unsigned count = 0;
  std::size_t size = sizeof count;
  mallctl("arenas.narenas", &count, &size, nullptr, 0);
  for (unsigned i = 0; i < count; ++i)
    mallctl(fmt::format("arena.{}.dirty_decay_ms", i).c_str(), nullptr, nullptr, &decay,
            sizeof decay);
}

bool return_memory_in_background(bool on) {
  if (mallctl) set_decay();
  return !mallctl || mallctl("background_thread", nullptr, nullptr, &on, sizeof on) == 0;
}

void allow_huge_pages(bool allow) { (void)::prctl(PR_SET_THP_DISABLE, allow ? 0 : 1, 0, 0, 0); }

constexpr const char* kOomScore = "/proc/self/oom_score_adj";

Result<int> oom_score() {
  const Descriptor file(::open(kOomScore, O_RDONLY | O_CLOEXEC));
  std::array<char, 32> text{};
  if (!file.is_open() || ::read(file.get(), text.data(), text.size() - 1) < 0)
    return io_error("read", kOomScore, errno);
  return std::atoi(text.data());
}

Result<> set_oom_score(int score) {
  const Descriptor file(::open(kOomScore, O_WRONLY | O_CLOEXEC));
  const std::string text = fmt::format("{}\n", score);
  if (!file.is_open() || ::write(file.get(), text.data(), text.size()) < 0)
    return io_error("write", kOomScore, errno);
  return {};
}

void fill_random(std::span<char> to) {
  while (!to.empty()) {
    const ssize_t count = ::getrandom(to.data(), to.size(), 0);
    CHECK(count > 0 || errno == EINTR);
    if (count > 0) to = to.subspan(static_cast<std::size_t>(count));
  }
}

}  // namespace banyan::os
