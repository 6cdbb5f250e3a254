// The command line of `banyan`: a command, and the arguments that are passed on to it.
//
// Threads   None; pure functions.
// Failure   The error names an option that `banyan` does not have.
#pragma once

#include <string>
#include <vector>

#include "options/table.h"

namespace banyan::front {

struct CommandLine {
  enum class Command : std::uint8_t { help, version, doctor, takeover, program };
  Command command = Command::help;
  // The words after the command. For another program, its short name comes first.
  std::vector<std::string> arguments;
};

// Returns the declaration from which the help text and the man page are made.
options::Program describe_program();
// Returns the declarations of the commands that are built into `banyan`.
std::vector<options::Program> describe_commands();

// `words` does not include the name of the program.
Result<CommandLine> parse_command_line(options::Words words);

}  // namespace banyan::front
