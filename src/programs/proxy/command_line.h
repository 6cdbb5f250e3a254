// The command line of banyan-proxy.
//
// Threads   These are pure functions.
// Failure   An error tells the user what is wrong with the arguments.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "options/table.h"
#include "proxy_settings/settings.h"

namespace banyan::proxy {

struct CommandLine {
  options::Request request = options::Request::run;
  Settings settings = {};
};

// Returns the declaration from which the help text and the man page are made. It has the options of
// all forms of the command line.
options::Program describe_program();

// Returns whether the arguments are for parse_nutcracker_options() and not for
// parse_command_line(). Both take the arguments that take_operation() has left.
bool are_for_nutcracker(const std::vector<std::string>& arguments);

// `arguments` does not include the name of the program.
Result<CommandLine> parse_command_line(const std::vector<std::string>& arguments);

}  // namespace banyan::proxy
