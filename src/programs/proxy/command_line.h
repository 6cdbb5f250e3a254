// The command line of banyan-proxy.
//
// Threads   A pure function.
// Failure   What is wrong, for the user.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "proxy_settings/settings.h"

namespace banyan::proxy {

struct CommandLine {
  enum class Mode : std::uint8_t { serve, help, version };
  Mode mode = Mode::serve;
  Settings settings = {};
};

extern const char* const kUsage;

// Without the program's name.
Result<CommandLine> parse_command_line(const std::vector<std::string>& arguments);

}  // namespace banyan::proxy
