// `banyan doctor`: examines this machine and running servers, and prints the problems that it
// finds.
//
// Threads   It runs on the main thread, and starts a loop for the connections.
#pragma once

#include <functional>
#include <span>
#include <string>

#include "base/env.h"
#include "base/tls_options.h"
#include "options/table.h"

namespace banyan::doctor {

inline constexpr int kNothingWrong = 0, kFound = 1, kMisused = 2;  // exit statuses

// Returns the declaration from which the help text and the man page are made.
options::Program describe_program();

// Prepares connections with TLS for a client that may have no certificate of its own.
using SetClientTls = std::function<Result<>(const TlsOptions&)>;

// `words` name the servers in the forms that target_of() accepts, or the files of other services.
// If there are none, the services that are configured in /etc/banyan are examined.
int run_doctor(Env& env, SetClientTls set_client_tls, std::span<const std::string> words);

}  // namespace banyan::doctor
