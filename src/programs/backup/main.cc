// banyan-backup, and under its second name banyan-restore.
#include <fmt/core.h>

#include <cstdio>

#include "net/kernel_env.h"
#include "options/digest.h"
#include "options/options_file.h"
#include "options/passwords.h"
#include "options/render.h"
#include "os/process.h"
#include "programs/backup/process.h"

namespace {

using namespace banyan;
using namespace banyan::backup;

// The text of an error is ready to be printed, and shows no password.
Result<CommandLine> read_command_line(const std::string& program,
                                      const std::vector<std::string>& arguments) {
  const bool restores = program == "banyan-restore";
  Result<std::vector<std::string>> words = arguments;
  Action action = restores ? Action::restore : action_named(arguments.empty() ? "" : arguments[0]);
  if (action != Action::none && !restores) words->erase(words->begin());
  const bool has_file =
      action == Action::none && !arguments.empty() && arguments[0].ends_with(".conf");
  if (has_file) {
    os::KernelFiles files;
    words = options::with_options_file(files, arguments);
    action = Action::run;
  }
  Result<CommandLine> told = words ? parse_command_line(action, *words, os::unix_ms_now())
                                   : std::unexpected(words.error());
  if (told && has_file) told->options_digest = options::digest_of(*words);
  if (told) return told;
  return fail(
      std::string(trim(options::refusal(program, told.error(), words.value_or(arguments)))));
}

}  // namespace

int main(int argc, char** argv) {
  const bool restores = argc > 0 && Bytes(argv[0]).ends_with("banyan-restore");
  const std::string program = restores ? "banyan-restore" : "banyan-backup";
  const std::vector<std::string> arguments(argv + std::min(argc, 1), argv + argc);
  const auto read = [&] { return read_command_line(program, arguments); };
  const Result<CommandLine> told = read();
  if (!told) {
    fmt::print(stderr, "{}\n", told.error().text());
    return 2;
  }
  if (told->request == options::Request::run) return run_process(program, *told, read);
  const bool is_restore = told->action == Action::restore;
  fmt::print("{}",
             options::answer(is_restore ? describe_restore() : describe_program(), told->request));
  return 0;
}
