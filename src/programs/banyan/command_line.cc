#include "programs/banyan/command_line.h"

#include <fmt/core.h>

#include "base/version.h"
#include "options/parse.h"
#include "programs/banyan/doctor/doctor.h"
#include "programs/banyan/takeover/options.h"

namespace banyan::front {
namespace {

using Command = CommandLine::Command;

options::Setter choose(CommandLine& told, Command command) {
  return [&told, command](const options::Given& given) -> Result<> {
    told.command = command;
    told.arguments.assign(given.values.begin(), given.values.end());
    return {};
  };
}

options::Program declare_front(CommandLine& told) {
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
                          .set = choose(told, Command::doctor),
                          .takes_rest = true},
                         {.name = "takeover",
                          .help = takeover::describe_program().summary,
                          .set = choose(told, Command::takeover),
                          .takes_rest = true},
                         {.name = "help",
                          .help = "list the commands and the installed programs, as banyan does "
                                  "without a command",
                          .set = choose(told, Command::help),
                          .takes_rest = true},
                         {.value = "PROGRAM",
                          .help = "run the program banyan-PROGRAM with the arguments",
                          .set = choose(told, Command::program),
                          .takes_rest = true},
                     }},
                {.title = "Options",
                 .options = {options::help_option(choose(told, Command::help)),
                             options::version_option(choose(told, Command::version))}}}};
}

}  // namespace

options::Program describe_program() { return options::describe(declare_front); }

std::vector<options::Program> describe_commands() {
  return {doctor::describe_program(), takeover::describe_program()};
}

Result<CommandLine> parse_command_line(options::Words words) {
  CommandLine told;
  TRY_DO(options::parse(declare_front(told).table, words));
  return told;
}

}  // namespace banyan::front
