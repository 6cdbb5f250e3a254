// A file with the options of a program, such as `banyan-proxy FILE`: in each line an option with
// its values, without the dashes before its name.
//
//   listen 6380 redis://127.0.0.1   ->  --listen 6380 redis://127.0.0.1
//
// Lines that begin with # are comments; words are quoted as in redis.conf.
//
// Threads   Pure functions, but for reading the file.
// Failure   Names the file and the line.
#pragma once

#include <string>
#include <vector>

#include "base/env.h"

namespace banyan::options {

// Arguments whose first word is a file, neither an option nor a URL: with what the file says in its
// place. Others: as they are.
Result<std::vector<std::string>> with_options_file(Files& files,
                                                   std::vector<std::string> arguments);

}  // namespace banyan::options
