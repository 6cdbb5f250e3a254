// The life of the process banyan-server: it reads its settings, then runs one node on this machine.
// This is not in main.cc, because that file is compiled alone and would read the server's headers a
// second time.
//
// Threads   The main one.
// Failure   Wrong settings are reported on the standard error stream, a failed start in the log.
#pragma once

#include <string>
#include <vector>

namespace banyan::server {

// `arguments` begin with the name of the program. Returns the exit status.
int run_program(const std::vector<std::string>& arguments);

}  // namespace banyan::server
