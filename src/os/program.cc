#include "os/program.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/auxv.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <memory>

#include "base/check.h"
#include "os/descriptor.h"

namespace banyan::os {

bool is_executable(const std::string& path) { return ::access(path.c_str(), X_OK) == 0; }

std::string invoked_path() {
  namespace fs = std::filesystem;
  constexpr const char* kOwnFile = "/proc/self/exe";
  // NOLINTNEXTLINE(performance-no-int-to-ptr): that is how the kernel passes the text
  const auto* const given = reinterpret_cast<const char*>(::getauxval(AT_EXECFN));
  // Unlike getcwd(), this keeps the links in $PWD.
  const std::unique_ptr<char, decltype(&std::free)> here(::get_current_dir_name(), std::free);
  const fs::path path = fs::path(here ? here.get() : "") / (given != nullptr ? given : "");
  std::error_code error;
  const bool is_descriptor =
      path.native().starts_with("/proc/") || path.native().starts_with("/dev/fd/");
  if (!is_descriptor && fs::equivalent(path, kOwnFile, error)) return path;
  return fs::read_symlink(kOwnFile, error);
}

Result<std::int64_t> start_program(const std::vector<std::string>& words, const Legacy& legacy) {
  const bool has_legacy = legacy.descriptor >= 0;
  constexpr int kThere = STDERR_FILENO + 1;
  std::string variable = legacy.variable + "=" + std::to_string(kThere);
  std::vector<char*> arguments, environment;
  for (char** each = environ; *each != nullptr; ++each) environment.push_back(*each);
  if (has_legacy) environment.push_back(variable.data());
  environment.push_back(nullptr);
  for (const std::string& word : words) arguments.push_back(const_cast<char*>(word.c_str()));
  arguments.push_back(nullptr);

  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  if (has_legacy) ::posix_spawn_file_actions_adddup2(&files, legacy.descriptor, kThere);
  ::posix_spawn_file_actions_addclosefrom_np(&files, has_legacy ? kThere + 1 : kThere);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  sigset_t none, all;
  sigemptyset(&none);
  sigfillset(&all);
  ::posix_spawnattr_setsigmask(&attributes, &none);
  ::posix_spawnattr_setsigdefault(&attributes, &all);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);

  pid_t process = 0;
  const int error = ::posix_spawn(&process, words.front().c_str(), &files, &attributes,
                                  arguments.data(), environment.data());
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&files);
  if (error != 0) return io_error("run " + words.front(), error);
  return process;
}

std::optional<ProgramEnd> take_program_end(std::int64_t process) {
  int status = 0;
  const pid_t ended = ::waitpid(static_cast<pid_t>(process), &status, WNOHANG);
  if (ended == 0 || (ended < 0 && errno == EINTR)) return std::nullopt;
  // Our parent may have made the kernel discard the status of children: then it is unknown how the
  // program ended.
  if (ended < 0) return ProgramEnd{};
  if (WIFSIGNALED(status)) return ProgramEnd{.signal = WTERMSIG(status)};
  return ProgramEnd{.exit_code = WEXITSTATUS(status)};
}

void forget_program_ends() { ::signal(SIGCHLD, SIG_IGN); }

void kill_program(std::int64_t process) {
  CHECK(process > 0);  // 0 and less are whole groups, ours among them
  ::kill(static_cast<pid_t>(process), SIGKILL);
}

}  // namespace banyan::os
