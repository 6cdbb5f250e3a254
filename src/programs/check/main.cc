// banyan-check: verifies and repairs the files that a node keeps. Also runs as redis-check-rdb and
// redis-check-aof, for scripts that use these names.
#include <fmt/core.h>
#include <chrono>
#include <cstdio>
#include <string>
#include <vector>

#include "data/persist/rdb_encoder.h"
#include "os/kernel_files.h"
#include "programs/check/aof_check.h"
#include "programs/check/arguments.h"
#include "programs/check/rdb_check.h"
#include "programs/check/rdb_fix.h"
#include "programs/check/rdb_json.h"

namespace {

using namespace banyan;
using check::Arguments;

void print(Bytes text) {
  std::fwrite(text.data(), 1, text.size(), stdout);
  std::fflush(stdout);
}

bool is_answer_yes() {
  const int first = std::getchar();
  return first == 'y' || first == 'Y';
}

Result<> check_rdb(const check::Console& console, const Arguments& arguments) {
  if (arguments.json) return check::print_rdb_as_json(console, arguments.file);
  TRY(const bool is_sane, check::RdbCheck(console).check(arguments.file));
  if (is_sane) return {};
  if (arguments.fix) return check::fix_rdb(console, arguments.file);
  return fail(
      fmt::format("RDB {} is not valid. Use the --fix option to try fixing it.", arguments.file));
}

Result<> run(const check::Console& console, const Arguments& arguments) {
  switch (arguments.what) {
    case Arguments::What::version:
      console.say("{}", check::describe_program(arguments.program).version);
      return {};
    case Arguments::What::rdb:
      return check_rdb(console, arguments);
    case Arguments::What::aof:
      if (arguments.until)
        return check::copy_aof_until(console, arguments.file, *arguments.until, arguments.to);
      return check::check_aof(console, arguments.file,
                              {.fix = arguments.fix, .until = arguments.truncate_to});
  }
  return {};
}

}  // namespace

int main(int argc, char** argv) {
  os::KernelFiles files;
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const check::Console console{
      .files = files,
      .now = std::chrono::duration_cast<std::chrono::milliseconds>(now).count(),
      .print = print,
      .is_answer_yes = is_answer_yes};
  const std::vector<std::string> words(argv, argv + argc);
  const Result<Arguments> arguments = check::parse_arguments(words);
  const Result<> done =
      arguments ? run(console, *arguments) : Result<>(std::unexpected(arguments.error()));
  if (done) return 0;
  const bool is_json = arguments && arguments->json;  // what is on standard output is data
  fmt::print(is_json ? stderr : stdout, "{}\n", done.error().describe());
  return 1;
}
