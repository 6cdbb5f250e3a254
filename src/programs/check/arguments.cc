#include "programs/check/arguments.h"

#include <fmt/format.h>

#include "base/bytes.h"
#include "base/number.h"
#include "base/version.h"
#include "options/parse.h"
#include "options/render.h"

namespace banyan::check {
namespace {

using What = Arguments::What;

constexpr Bytes kRdbForm = "[--fix|--json] FILE.rdb";
constexpr Bytes kAofForm =
    "[--fix|--truncate-to-timestamp SECONDS|--until SECONDS --to DIRECTORY] FILE.manifest|FILE.aof";

options::Setter store_second(std::optional<std::int64_t>& second) {
  return [&second](const options::Given& given) -> Result<> {
    second = parse_int(given.value());
    if (!second || *second <= 0) return fail("Invalid timestamp, aborting...");
    return {};
  };
}

// `rest` receives the words after the command.
options::Section commands_of(Arguments& into, options::Words& rest) {
  const auto choose = [&into, &rest](What what) {
    return [&into, &rest, what](const options::Given& given) -> Result<> {
      into.what = what;
      rest = given.values;
      return {};
    };
  };
  return {.title = "Commands",
          .options = {
              {.name = "rdb",
               .help = "Check a snapshot. This is the same as calling the program by the name "
                       "redis-check-rdb.",
               .set = choose(What::rdb),
               .takes_rest = true},
              {.name = "aof",
               .help = "Check an append-only file. This is the same as calling the program by the "
                       "name redis-check-aof.",
               .set = choose(What::aof),
               .takes_rest = true},
          }};
}

options::Section rdb_options(Arguments& into) {
  return {.title = "Options for a snapshot",
          .options = {
              {.name = "--fix",
               .help = "Ask for confirmation, and then keep every key that can be read.",
               .set = options::assign(into.fix, true)},
              {.name = "--json",
               .help = "Print the keys, values and functions as JSON.",
               .set = options::assign(into.json, true)},
          }};
}

options::Section aof_options(Arguments& into) {
  return {.title = "Options for an append-only file",
          .options = {
              {.name = "--fix",
               .help = "Ask for confirmation, and then truncate the file where it is damaged.",
               .set = options::assign(into.fix, true)},
              {.name = "--truncate-to-timestamp",
               .value = "SECONDS",
               .help = "Remove everything after this time, in seconds since 1970.",
               .set = store_second(into.truncate_to)},
              {.name = "--until",
               .value = "SECONDS",
               .help = "Write a copy that ends at this time, and leave the files as they are.",
               .set = store_second(into.until)},
              {.name = "--to",
               .value = "DIRECTORY",
               .help = "The directory for the copy that --until writes.",
               .set = options::store(into.to)},
          }};
}

options::Section lone_options(Arguments& into) {
  return {.title = "General options",
          .options = {options::version_option(options::assign(into.what, What::version))}};
}

// Reads the options and the file, which is always the last word. If they are wrong, the error
// shows the usage for the kind of file that has been chosen.
Result<> parse_options_and_file(Bytes called_as, options::Words words, Arguments& into) {
  const bool is_aof = into.what == What::aof;
  const options::Table table = {is_aof ? aof_options(into) : rdb_options(into)};
  if (!words.empty()) {
    into.file = words.back();
    Result<> read = options::parse(table, words.first(words.size() - 1));
    if (!read && read.error().code() != Errc::syntax) return read;
    const int modes = into.fix + into.json + into.truncate_to.has_value() + into.until.has_value();
    if (read && modes <= 1 && into.until.has_value() == !into.to.empty()) return {};
  }
  const std::string usage = fmt::format("Usage: {} {}\n{}", called_as, is_aof ? kAofForm : kRdbForm,
                                        options::render_table(table));
  return fail(std::string(trim(usage)));
}

}  // namespace

options::Program describe_program(Bytes program) {
  Arguments unused;
  options::Words rest;
  return options::without_setters(
      {.name = "banyan-check",
       .summary = "verify and repair the data files of Banyan and Redis",
       .version = fmt::format("{} {}", program, kRedisVersion),
       .forms = {fmt::format("{} rdb {}", program, kRdbForm),
                 fmt::format("{} aof {}", program, kAofForm)},
       .description = "The program reads a snapshot or an append-only file, and reports whether a "
                      "server can load it. The server that uses the files must not run while they "
                      "are repaired.",
       .table = {commands_of(unused, rest), rdb_options(unused), aof_options(unused),
                 lone_options(unused)}});
}

Result<Arguments> parse_arguments(std::span<const std::string> arguments) {
  const std::string& program = arguments[0];
  options::Words rest = arguments.subspan(1);
  Arguments parsed;
  parsed.program = program.substr(program.rfind('/') + 1);
  const auto asks_for_version = [&] {
    return rest.size() == 1 && options::parse({lone_options(parsed)}, rest).has_value();
  };
  if (asks_for_version()) return parsed;
  std::string called_as = program;
  if (program.ends_with("check-aof")) {
    parsed.what = What::aof;
  } else if (!program.ends_with("check-rdb")) {
    if (rest.empty() || !options::parse({commands_of(parsed, rest)}, rest))
      return fail(std::string(trim(options::render_help(describe_program(program)))));
    if (asks_for_version()) return parsed;
    called_as += ' ' + arguments[1];
  }
  TRY_DO(parse_options_and_file(called_as, rest, parsed));
  return parsed;
}

}  // namespace banyan::check
