#include "os/child.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>

namespace banyan::os {
namespace {

constexpr int kChildDescriptors = 4;

// Its number is none of those that the child gets, so that no dup2() overwrites it.
Result<Descriptor> make_memory_file(Bytes content) {
  const Descriptor made(::memfd_create("banyan-child", MFD_CLOEXEC));
  if (!made.is_open()) return io_error("memfd_create", errno);
  Descriptor file(::fcntl(made.get(), F_DUPFD_CLOEXEC, kChildDescriptors));
  if (!file.is_open() ||
      ::pwrite(file.get(), content.data(), content.size(), 0) != std::ssize(content))
    return io_error("prepare a file in memory", errno);
  return file;
}

// This runs between fork() and exec(), where only async-signal-safe functions may be called.
[[noreturn]] void become_child(char* const* arguments,
                               const std::array<int, kChildDescriptors>& files, pid_t parent) {
  constexpr int kNotRun = 127;
  if (::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || ::getppid() != parent) ::_exit(kNotRun);
  for (std::size_t i = 0; i < files.size(); ++i)
    if (::dup2(files[i], static_cast<int>(i)) < 0) ::_exit(kNotRun);
  ::closefrom(kChildDescriptors);
  for (int signal = 1; signal < NSIG; ++signal) (void)::signal(signal, SIG_DFL);
  sigset_t none;
  sigemptyset(&none);
  ::pthread_sigmask(SIG_SETMASK, &none, nullptr);
  ::execv(arguments[0], arguments);
  ::_exit(kNotRun);
}

}  // namespace

// posix_spawn() cannot ask for a signal at the parent's death.
Result<Child> Child::start(const std::vector<std::string>& words, Bytes secret) {
  if (::access(words.front().c_str(), X_OK) != 0) return io_error("run", words.front(), errno);
  Child child;
  TRY(const Descriptor input, make_memory_file(""));
  TRY(const Descriptor secret_file, make_memory_file(secret));
  TRY(child.output_.file, make_memory_file(""));
  TRY(child.errors_.file, make_memory_file(""));
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (const std::string& word : words) arguments.push_back(const_cast<char*>(word.c_str()));
  arguments.push_back(nullptr);
  const pid_t parent = ::getpid();
  child.process_ = ::fork();
  if (child.process_ < 0) return io_error("run", words.front(), errno);
  if (child.process_ == 0)
    become_child(
        arguments.data(),
        {input.get(), child.output_.file.get(), child.errors_.file.get(), secret_file.get()},
        parent);
  return child;
}

void Child::terminate() const { ::kill(static_cast<pid_t>(process_), SIGTERM); }

void Child::Capture::read(std::string& text) {
  std::array<char, 16384> chunk;
  for (ssize_t count = 0; (count = ::pread(file.get(), chunk.data(), chunk.size(), offset)) > 0;) {
    text.append(chunk.data(), static_cast<std::size_t>(count));
    offset += count;
  }
}

}  // namespace banyan::os
