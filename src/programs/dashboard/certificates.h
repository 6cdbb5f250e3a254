// TLS of the dashboard: for its page, and for its connections to servers, Sentinels, proxies and
// other dashboards.
//
// Threads   The main thread.
// Failure   An error names the file. The certificates that were in use stay in use.
#pragma once

#include "net/kernel_env.h"
#include "programs/dashboard/command_line.h"

namespace banyan::dashboard {

// Reads or reloads the certificates and keys. They apply to new connections.
Result<> read_certificates(net::KernelEnv& env, const CommandLine& config);

// Returns how to reach other dashboards, or nothing if they serve plain HTTP.
std::optional<HttpTls> tls_between_dashboards(const CommandLine& config);

// Returns the options for the HTTPS listener. Each cause of a failed handshake is logged once.
Loop::ListenOptions https_listen_options(std::function<void(const std::string&)> log);

}  // namespace banyan::dashboard
