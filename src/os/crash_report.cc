#include "os/crash_report.h"

#include <execinfo.h>
#include <signal.h>
#include <sys/mman.h>
#include <ucontext.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <atomic>
#include <cstdarg>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <new>

#include "base/check.h"
#include "base/panic.h"
#include "os/process.h"
#include "os/stack.h"

// Null without a sanitizer.
extern "C" [[gnu::weak]] std::size_t __sanitizer_get_current_allocated_bytes();

namespace banyan::os {
namespace {

constexpr std::array kFatalSignals = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT};
constexpr unsigned kSecondsMax = 5;
constexpr std::size_t kStackBytes = 256 * 1024;
constexpr std::size_t kReserveBytes = 1024 * 1024;

// A signal handler is given nothing but the signal: what it needs must stand where it can be found.
struct State {
  CrashReport::Options options;
  std::unique_ptr<char[]> reserve;  // given back when a report needs memory
  std::atomic<int> thread = 0;      // that writes the report
  std::atomic<bool> exits_on_panic = false;
  std::atomic<bool> is_panic = false;
};
std::unique_ptr<State> crash;

[[gnu::format(printf, 1, 2)]] void say(const char* format, ...) {
  std::array<char, 1024> text;
  va_list values;
  va_start(values, format);
  const int size = std::vsnprintf(text.data(), text.size(), format, values);
  va_end(values);
  const auto count = std::min(static_cast<std::size_t>(std::max(size, 0)), text.size() - 1);
  [[maybe_unused]] const ssize_t written = ::write(crash->options.log, text.data(), count);
}

void say_all(std::string_view text) {
  while (!text.empty()) {
    const ssize_t count = ::write(crash->options.log, text.data(), text.size());
    if (count <= 0) return;
    text.remove_prefix(static_cast<std::size_t>(count));
  }
}

void on_failed_check(const char* condition, const char* file, int line) {
  crash->is_panic = true;
  say("%d:M # === ASSERTION FAILED ===\n%d:M # ==> %s:%d '%s' is not true\n", ::getpid(),
      ::getpid(), file, line, condition);
}

void on_no_memory(std::size_t bytes_asked) {
  crash->is_panic = true;
  crash->reserve.reset();
  const ProcessStats stats = process_stats(thread_id());
  say("%d:M # Out of memory: cannot allocate %zu bytes. The allocator counts %llu bytes in use, "
      "%llu are resident, and the machine has %llu.\n",
      ::getpid(), bytes_asked, static_cast<unsigned long long>(stats.allocated_bytes),
      static_cast<unsigned long long>(stats.resident_bytes),
      static_cast<unsigned long long>(stats.total_memory_bytes));
}

[[noreturn]] void end_process(int signal) {
  if (crash->exits_on_panic && crash->is_panic) ::_exit(1);
  ::signal(signal, SIG_DFL);
  sigset_t unblocked;
  sigemptyset(&unblocked);
  sigaddset(&unblocked, signal);
  ::pthread_sigmask(SIG_UNBLOCK, &unblocked, nullptr);
  ::raise(signal);
  ::_exit(128 + signal);
}

void* instruction_of(void* context) {
#if defined(__x86_64__)
  return reinterpret_cast<void*>(static_cast<ucontext_t*>(context)->uc_mcontext.gregs[REG_RIP]);
#elif defined(__aarch64__)
  return reinterpret_cast<void*>(static_cast<ucontext_t*>(context)->uc_mcontext.pc);
#else
  return nullptr;
#endif
}

void write_fault(int signal, const siginfo_t& info, void* context) {
  say("\n\n=== REDIS BUG REPORT START: Banyan has crashed ===\n");
  say("%s crashed by signal: %d, si_code: %d\n", crash->options.program.c_str(), signal,
      info.si_code);
  if (info.si_code <= 0) {
    say("The signal was sent by process %d of user %d.\n", info.si_pid,
        static_cast<int>(info.si_uid));
  } else {
    say("Faulting address: %p\n", info.si_addr);
  }
  say("Faulting instruction: %p\n", instruction_of(context));
  say("\n------ STACK TRACE ------\nTo find the source lines: addr2line -Cfie <program> "
      "<+0x...>\n");
  std::array<void*, 100> frames;
  const int count = ::backtrace(frames.data(), static_cast<int>(frames.size()));
  for (int i = 0; i < count; ++i) {
    const void* const frame = frames[static_cast<std::size_t>(i)];
    const Place place = find_place(frame, crash->options.program_file.c_str());
    if (place.file == nullptr) {
      say("%p\n", frame);
    } else {
      say("%s +%#tx %s\n", place.file, place.offset, place.function);
    }
  }
}

void on_crash(int signal, siginfo_t* info, void* context) {
  const int self = thread_id();
  int nobody = 0;
  if (!crash->thread.compare_exchange_strong(nobody, self)) {
    // The thread that crashed first ends the process.
    while (nobody != self) ::pause();  // NOLINT(bugprone-infinite-loop)
    say("\nCrashed again, by signal %d, while writing this report.\n", signal);
    end_process(signal);
  }
  write_fault(signal, *info, context);
  ::alarm(kSecondsMax);
  crash->reserve.reset();
  for (const CrashReport::Section& section : crash->options.sections) {
    say("\n------ %s ------\n", section.headline.c_str());
    say_all(section.text());
  }
  if (crash->options.at_end) crash->options.at_end();
  say("\n=== REDIS BUG REPORT END: please send the whole report to Banyan's developers ===\n");
  end_process(signal);
}

void on_timeout(int) {
  say("\nWriting this report timed out, so the process exits without completing it.\n");
  end_process(SIGABRT);
}

bool has_sanitizer() { return __sanitizer_get_current_allocated_bytes != nullptr; }

}  // namespace

CrashReport::CrashReport(Options options) {
  CHECK(crash == nullptr);
  crash = std::make_unique<State>();
  crash->options = std::move(options);
  crash->reserve = std::make_unique<char[]>(kReserveBytes);
  if (has_sanitizer()) return;
  std::array<void*, 1> frame;
  ::backtrace(frame.data(), 1);  // loads what it needs, which takes memory
  set_panic_handler({.on_failed_check = on_failed_check,
                     .on_no_memory = on_no_memory,
                     .on_lost_data = [](const std::string& text) { say_all(text + "\n"); }});
  std::set_new_handler([] { end_for_memory(0); });
  struct sigaction action{};
  action.sa_handler = on_timeout;
  ::sigaction(SIGALRM, &action, nullptr);
  watch_thread();
}

CrashReport::~CrashReport() {
  enable(false);
  set_panic_handler({});
  std::set_new_handler(nullptr);
  crash.reset();
}

void CrashReport::enable(bool on) {
  if (has_sanitizer()) return;
  struct sigaction action{};
  action.sa_sigaction = on_crash;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER;
  if (!on) action = {};
  for (const int signal : kFatalSignals) ::sigaction(signal, &action, nullptr);
}

void CrashReport::exit_on_panic(bool on) { crash->exits_on_panic = on; }

// Never given back: threads live as long as the process, and untouched pages cost nothing.
void CrashReport::watch_thread() {
  void* memory =
      ::mmap(nullptr, kStackBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) return;
  const stack_t stack{.ss_sp = memory, .ss_flags = 0, .ss_size = kStackBytes};
  ::sigaltstack(&stack, nullptr);
}

}  // namespace banyan::os
