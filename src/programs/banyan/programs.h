// The programs that `banyan NAME` runs. Each is a file banyan-NAME in the same folder as `banyan`,
// so a program that is installed later is found without a change here.
//
// Threads   None.
#pragma once

#include <optional>
#include <string>

#include "base/env.h"

namespace banyan::front {

// Returns the path of banyan-NAME, or nullopt if it does not exist.
std::optional<std::string> find_program(Files& files, const std::string& folder, Bytes name);
// Returns why `banyan NAME` cannot run: the program is not installed, or the name is unknown.
std::string explain_absence(const std::string& folder, Bytes name);
// What `banyan` prints without arguments.
std::string overview(Files& files, const std::string& folder);

}  // namespace banyan::front
