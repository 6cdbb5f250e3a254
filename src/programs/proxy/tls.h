// TLS of a proxy: towards clients of --tls-listen, and towards servers whose URLs ask for it.
//
// Threads   The main one.
// Failure   Errors name the option or the file. What was in use stays in use.
#pragma once

#include "net/kernel_env.h"
#include "proxy_settings/settings.h"

namespace banyan::proxy {

// Reads the certificates and keys, again if it did so before; for new connections.
Result<> configure_tls(net::KernelEnv& env, const Settings& settings);

}  // namespace banyan::proxy
