// `banyan doctor`: looks at this machine and at running servers, and prints what is wrong.
//
// Threads   The main one, and a loop for connections.
#pragma once

#include <span>
#include <string>

#include "base/env.h"
#include "options/table.h"

namespace banyan::doctor {

inline constexpr int kNothingWrong = 0, kFound = 1, kMisused = 2;  // exit statuses

// Returns the declaration from which the help text and the man page are made.
options::Program describe_program();

// `words` name the servers, as target_of() reads them; none stand for those of the package.
int run_doctor(Env& env, std::span<const std::string> words);

}  // namespace banyan::doctor
