// The settings tls-*: what becomes of them.
//
// Threads   The main loop's, alone on the node.
// Failure   Errors name the setting or the file. What was in use stays in use.
#pragma once

#include "base/env.h"
#include "config/settings.h"

namespace banyan::server {

bool uses_tls(const config::Settings& settings);

// Reads the certificates and keys again, for new connections. Does nothing on a node without TLS.
Result<> configure_tls(Env& env, const config::Settings& settings);

}  // namespace banyan::server
