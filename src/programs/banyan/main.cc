// banyan: the main command for users. It runs the other programs by their short names, and has two
// commands of its own: doctor and takeover.
#include <fmt/core.h>
#include <unistd.h>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <string>
#include <vector>

#include "net/kernel_env.h"
#include "options/passwords.h"
#include "os/kernel_files.h"
#include "os/process.h"
#include "os/program.h"
#include "programs/banyan/command_line.h"
#include "programs/banyan/doctor/doctor.h"
#include "programs/banyan/programs.h"
#include "programs/banyan/takeover/takeover.h"

namespace {

using namespace banyan;

// Returns the name by which the user has called `folder`. It may be a link to the current release,
// which a proxy follows when it is replaced.
std::string as_invoked(const std::string& folder) {
  const std::string name = directory_of(os::invoked_path());
  std::error_code error;
  return std::filesystem::equivalent(name, folder, error) ? name : folder;
}

// Replaces this process by the program whose short name is the first word. Returns only if it
// fails.
int run_program(Files& files, const std::string& folder, std::vector<std::string> words) {
  const auto path = front::find_program(files, folder, words[0]);
  if (!path) {
    fmt::print(stderr, "banyan: {}\n",
               options::without_passwords(front::explain_absence(folder, words[0]), words));
    return 2;
  }
  words[0] = *path;
  std::vector<char*> pointers;
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  ::execv(path->c_str(), pointers.data());
  fmt::print(stderr, "banyan: cannot run {}: {}\n", *path, std::strerror(errno));
  return 1;
}

}  // namespace

int main(int argc, char** argv) {
  using Command = front::CommandLine::Command;
  const std::vector<std::string> words(argv + std::min(argc, 1), argv + argc);
  const Result<front::CommandLine> parsed = front::parse_command_line(words);
  if (!parsed) {
    fmt::print(stderr, "{}", options::refusal("banyan", parsed.error(), words));
    return 2;
  }
  const std::string folder = directory_of(os::system_facts().executable);
  os::KernelFiles files;
  switch (parsed->command) {
    case Command::help: {
      const std::string overview = front::overview(files, folder);
      fmt::print("{}", overview);
      return 0;
    }
    case Command::version: {
      const std::string version = front::describe_program().version;
      fmt::print("{}\n", version);
      return 0;
    }
    case Command::doctor: {
      net::KernelEnv env;
      const auto set_client_tls = [&](const TlsOptions& tls) {
        return env.set_client_tls(tls, {.is_checked = false});
      };
      return doctor::run_doctor(env, set_client_tls, parsed->arguments);
    }
    case Command::takeover: {
      net::KernelEnv env;
      return takeover::run_takeover(env, parsed->arguments);
    }
    case Command::program:
      return run_program(files, as_invoked(folder), parsed->arguments);
  }
  return 1;
}
