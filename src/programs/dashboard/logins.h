// Sets up what Access and Accounts need from the system: the files with users, the thread that
// verifies passwords, and the command that hashes one.
//
// Threads   The main thread.
// Failure   An error names the file, or says why there is no password.
#pragma once

#include "programs/dashboard/access.h"
#include "programs/dashboard/audit.h"
#include "programs/dashboard/command_line.h"

namespace banyan::dashboard {

// Reads the users that `config` names, and gives `warn` one line if passwords are stored weakly.
Result<Access::Settings> set_up_logins(Env& env, const CommandLine& config, Audit& audit,
                                       const std::function<void(const std::string&)>& warn);

// Reads a password from standard input and prints a line for the users file. Returns the exit code.
Result<int> print_account_line(const User& user);

}  // namespace banyan::dashboard
