// The proxy's TLS configuration, for clients of --tls-listen and for servers whose URLs require
// TLS.
//
// Threads   Only the main thread calls it.
// Failure   An error names the option or the file. The previous configuration stays in use.
#pragma once

#include "net/kernel_env.h"
#include "programs/proxy/sessions/proxy.h"

namespace banyan::proxy {

// Reads or reloads the certificates and keys. They apply to new connections.
Result<> configure_tls(net::KernelEnv& env, const Settings& settings);
// From now on, reloads them on SIGHUP and when their files change. `settings` must outlive the
// main loop's run. A failure is printed once for each change.
void watch_certificates(net::KernelEnv& env, const Settings& settings, Proxy& proxy);
// Tells a proxy that has started when the certificates expire.
void note_certificate_ends(net::KernelEnv& env, const TlsOptions& tls, Proxy& proxy);

}  // namespace banyan::proxy
