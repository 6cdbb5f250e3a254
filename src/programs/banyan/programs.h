// The programs that `banyan NAME` runs: each banyan-NAME in the folder of `banyan` itself. One that
// is installed later is found without a change here.
//
// Threads   None.
#pragma once

#include <optional>
#include <string>

#include "base/env.h"

namespace banyan::front {

// The path of banyan-NAME; nullopt: there is none.
std::optional<std::string> find_program(Files& files, const std::string& folder, Bytes name);
// Why `banyan NAME` cannot run: a program that exists is not installed, or there is none.
std::string explain_absence(const std::string& folder, Bytes name);
// What `banyan` prints without arguments.
std::string overview(Files& files, const std::string& folder);

}  // namespace banyan::front
