#include "programs/proxy/tls.h"

#include <algorithm>

namespace banyan::proxy {

Result<> configure_tls(net::KernelEnv& env, const Settings& settings) {
  const TlsOptions& tls = settings.operation.tls;
  const bool has_listener = std::ranges::any_of(
      settings.pools, [](const Pool& pool) { return pool.tls_listen.has_value(); });
  const bool has_servers = std::ranges::any_of(
      settings.pools, [](const Pool& pool) { return pool.servers.login.is_encrypted; });
  if (has_listener) {
    if (tls.certificate_file.empty() || tls.key_file.empty())
      return fail("--tls-listen needs --tls-cert-file and --tls-key-file");
    if (tls.clients != PeerCertificate::ignored && tls.ca_certificate_file.empty())
      return fail("--tls-auth-clients needs --tls-ca-cert-file unless it is set to no");
    TRY_DO(env.set_tls(tls));
  }
  if (!has_servers) return {};
  TlsOptions as_client = tls;
  as_client.client_certificate_file = tls.certificate_file;
  as_client.client_key_file = tls.key_file;
  // A private authority signs only the operator's own servers. The system's authorities sign for
  // anybody, so with them the certificate must match the host name in the URL.
  return env.set_client_tls(as_client, {.is_checked = tls.ca_certificate_file.empty()});
}

}  // namespace banyan::proxy
