#include "programs/banyan/command_line.h"

#include <fmt/core.h>

#include "base/version.h"
#include "options/parse.h"
#include "programs/banyan/doctor/doctor.h"
#include "programs/banyan/takeover/options.h"

namespace banyan::front {
namespace {

using Command = CommandLine::Command;

options::Setter choose(CommandLine& parsed, Command command) {
  return [&parsed, command](const options::Given& given) -> Result<> {
    parsed.command = command;
    parsed.arguments.assign(given.values.begin(), given.values.end());
    return {};
  };
}

options::Program declare_front(CommandLine& parsed) {
  return {
      .name = "banyan",
      .summary = "run and examine servers of the Banyan data store",
      .version = fmt::format("Banyan {}, compatible with Redis {}", kBanyanVersion, kRedisVersion),
      .forms = {"banyan COMMAND [ARGUMENT...]"},
      .description =
          "banyan runs one of its own commands or one of Banyan's other programs. "
          "banyan COMMAND --help describes the arguments of a command.",
      .table = {{.title = "Commands",
                 .options =
                     {
                         {.name = "doctor",
                          .help = doctor::describe_program().summary,
                          .set = choose(parsed, Command::doctor),
                          .takes_rest = true},
                         {.name = "takeover",
                          .help = takeover::describe_program().summary,
                          .set = choose(parsed, Command::takeover),
                          .takes_rest = true},
                         {.name = "help",
                          .help = "list the commands and the installed programs, as banyan does "
                                  "without a command",
                          .set = choose(parsed, Command::help),
                          .takes_rest = true},
                         {.value = "PROGRAM",
                          .help = "run the program banyan-PROGRAM with the arguments",
                          .set = choose(parsed, Command::program),
                          .takes_rest = true},
                     }},
                {.title = "Options",
                 .options = {options::help_option(choose(parsed, Command::help)),
                             options::version_option(choose(parsed, Command::version))}}}};
}

}  // namespace

options::Program describe_program() { return options::describe(declare_front); }

std::vector<options::Program> describe_commands() {
  return {doctor::describe_program(), takeover::describe_program()};
}

Result<CommandLine> parse_command_line(options::Words words) {
  CommandLine parsed;
  TRY_DO(options::parse(declare_front(parsed).table, words));
  return parsed;
}

}  // namespace banyan::front
