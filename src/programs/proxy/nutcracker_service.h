// Runs the proxy as a replacement for nutcracker (Twemproxy), with the same configuration file,
// options and signals.
//
// How it works  The file is checked once a second. A changed file is loaded when it has not been
//               written to for a second, or at once on SIGHUP. Its pools replace the previous ones.
// Signals       USR1 replaces the process (succession.h). HUP reloads the file. TTIN and TTOU raise
//               and lower the log level. TERM exits, and INT exits with code 1.
// Threads       It runs on the main thread.
// Failure       An error at the start exits with code 1. Later, a file with an error changes
//               nothing, and the log shows the line and the cause.
#pragma once

#include <string>
#include <vector>

#include "proxy_settings/operation.h"

namespace banyan::proxy {

// `command` has all arguments of this process, and `arguments` those that are not part of
// `operation`. Returns the exit code.
int run_as_nutcracker(const std::vector<std::string>& command,
                      const std::vector<std::string>& arguments, const Operation& operation);

}  // namespace banyan::proxy
