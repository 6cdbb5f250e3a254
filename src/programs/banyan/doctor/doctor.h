// `banyan doctor`: examines this machine and running servers, and prints the problems that it
// finds.
//
// Threads   It runs on the main thread, and starts a loop for the connections.
#pragma once

#include <span>
#include <string>

#include "base/env.h"
#include "options/table.h"

namespace banyan::doctor {

inline constexpr int kNothingWrong = 0, kFound = 1, kMisused = 2;  // exit statuses

// Returns the declaration from which the help text and the man page are made.
options::Program describe_program();

// `words` name the servers in the forms that target_of() accepts. If there are none, the servers
// that are configured in /etc/banyan are examined.
int run_doctor(Env& env, std::span<const std::string> words);

}  // namespace banyan::doctor
