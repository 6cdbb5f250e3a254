// The options of nutcracker (Twemproxy), so that existing command lines keep working.
//
// Threads   These are pure functions.
// Failure   An error tells the user what is wrong with the options.
#pragma once

#include <string>
#include <vector>

#include "base/env.h"
#include "options/table.h"

namespace banyan::proxy {

struct NutcrackerOptions {
  enum class Mode : std::uint8_t { serve, test, describe, help, version };
  Mode mode = Mode::serve;
  std::string file = "/etc/nutcracker/nutcracker.yml";
  std::string log_file = {};  // empty for standard output
  int log_level = 5;
  Address statistics = {.host = "0.0.0.0", .port = 22222, .path = {}};
  bool is_daemon = false;
  std::string pid_file = "/run/nutcracker/nutcracker.pid";  // written only by a daemon
};

constexpr int kLogLevelMax = 11;

// Returns the table of these options.
options::Section nutcracker_options(NutcrackerOptions& into);
Result<NutcrackerOptions> parse_nutcracker_options(const std::vector<std::string>& arguments);

}  // namespace banyan::proxy
