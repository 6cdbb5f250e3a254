// The command line of banyan-deploy.
//
// Threads   None; pure functions.
// Failure   The error says what is wrong with the arguments.
#pragma once

#include "base/time.h"
#include "options/table.h"

namespace banyan::deploy {

struct CommandLine {
  enum class Action : std::uint8_t { render, apply, restart, prepare };
  options::Request request = options::Request::run;
  Action action = Action::render;
  std::vector<std::string> files = {};  // the description; for prepare, the described and own file
  std::string out = {}, passwords = {}, ca_file = {};
  std::string with = {}, run = {};
  bool is_local = false, is_dry = false, is_confirmed = false, allows_eviction = false;
  int timeout_s = 600;
};

options::Program describe_program();
Result<CommandLine> parse_command_line(options::Words words);

}  // namespace banyan::deploy
