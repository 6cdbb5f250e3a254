// The arguments of `banyan takeover`.
//
// Threads   None; values.
#pragma once

#include <span>
#include <string>

#include "base/result.h"
#include "options/table.h"

namespace banyan::takeover {

struct Options {
  std::string redis_file;
  std::string user;  // the user for both servers; empty for the default user
  std::string file = "/etc/banyan/banyan.conf";  // Banyan's configuration file
  std::string directory = "/var/lib/banyan";     // Banyan's data directory
  bool is_confirmed = false;                     // --yes; without it nothing is changed
  bool allows_eviction = false;
  bool goes_back = false;
  bool wants_help = false;
};

// Returns the declaration from which the help text and the man page are made.
options::Program describe_program();

Result<Options> parse_options(std::span<const std::string> words);

}  // namespace banyan::takeover
