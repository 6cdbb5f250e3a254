// The script with which bash completes the arguments of our programs: commands, options, settings,
// and the words that a setting can take.
//
// Threads   Pure.
#pragma once

#include <span>
#include <string>

#include "options/table.h"

namespace banyan::manual {

// `programs` includes the commands that are built into `banyan`.
std::string render_completion(std::span<const options::Program> programs);

}  // namespace banyan::manual
