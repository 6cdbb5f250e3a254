// banyan: the command that people type. It runs the other programs by their short names, and has
// two of its own: doctor and takeover.
#include <fmt/core.h>
#include <unistd.h>
#include <cerrno>
#include <cstring>
#include <string>
#include <vector>

#include "base/version.h"
#include "net/kernel_env.h"
#include "os/kernel_files.h"
#include "os/process.h"
#include "programs/banyan/doctor/doctor.h"
#include "programs/banyan/programs.h"
#include "programs/banyan/takeover/takeover.h"

namespace {

// Returns only if it fails.
int run(const std::string& path, int argc, char** argv) {
  std::vector<char*> words{const_cast<char*>(path.c_str())};
  words.insert(words.end(), argv + 2, argv + argc);
  words.push_back(nullptr);
  ::execv(path.c_str(), words.data());
  fmt::print(stderr, "banyan: cannot run {}: {}\n", path, std::strerror(errno));
  return 1;
}

}  // namespace

int main(int argc, char** argv) {
  using namespace banyan;
  const std::string command = argc > 1 ? argv[1] : "help";
  const std::vector<std::string> words(argv + std::min(argc, 2), argv + argc);
  const std::string folder = directory_of(os::system_facts().executable);
  os::KernelFiles files;
  if (command == "doctor" || command == "takeover") {
    net::KernelEnv env;
    return command == "doctor" ? doctor::run_doctor(env, words)
                               : takeover::run_takeover(env, words);
  }
  if (command == "-v" || command == "--version") {
    fmt::print("Banyan {}, compatible with Redis {}\n", kBanyanVersion, kRedisVersion);
    return 0;
  }
  if (command == "help" || command == "-h" || command == "--help") {
    fmt::print("{}", front::overview(files, folder));
    return 0;
  }
  if (const auto program = front::find_program(files, folder, command))
    return run(*program, argc, argv);
  fmt::print(stderr, "banyan: {}\n", front::explain_absence(folder, command));
  return 2;
}
