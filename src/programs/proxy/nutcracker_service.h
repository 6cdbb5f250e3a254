// Runs a proxy in the place of nutcracker (Twemproxy): by its file, with its options and signals.
//
// How it works  The file is looked at each second. Once it has not been written to for that long,
//               or on SIGHUP at once, its pools take the place of those before.
// Signals       USR1: another process takes its place (succession.h). HUP: read the file.
//               TTIN, TTOU: log more, less. TERM: end; INT: the same with exit code 1.
// Threads       The main one.
// Failure       Exit code 1 at the start. Later, a file with an error changes nothing; the log has
//               the line and the cause.
#pragma once

#include <string>
#include <vector>

#include "proxy_settings/operation.h"

namespace banyan::proxy {

// `command`: all arguments of this process; `arguments`: those that are not part of `operation`.
// Returns the exit code.
int run_as_nutcracker(const std::vector<std::string>& command,
                      const std::vector<std::string>& arguments, const Operation& operation);

}  // namespace banyan::proxy
