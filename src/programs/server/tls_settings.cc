#include "programs/server/tls_settings.h"

#include "base/tls_options.h"

namespace banyan::server {

namespace {

PeerCertificate wanted_of_clients(config::TlsClientAuth setting) {
  switch (setting) {
    case config::TlsClientAuth::no:
      return PeerCertificate::ignored;
    case config::TlsClientAuth::optional:
      return PeerCertificate::optional;
    case config::TlsClientAuth::yes:
      break;
  }
  return PeerCertificate::required;
}

Result<> check(const config::Tls& tls) {
  if (tls.certificate_file.empty()) return fail("tls-cert-file is not set.");
  if (tls.key_file.empty()) return fail("tls-key-file is not set.");
  const bool knows_authorities =
      !tls.ca_certificate_file.empty() || !tls.ca_certificate_directory.empty();
  const bool verifies =
      tls.client_auth != config::TlsClientAuth::no || tls.replication || tls.cluster;
  if (verifies && !knows_authorities)
    return fail(
        "tls-cluster, tls-replication and tls-auth-clients verify certificates. Set "
        "tls-ca-cert-file or tls-ca-cert-dir.");
  return {};
}

}  // namespace

bool uses_tls(const config::Settings& settings) {
  return settings.tls.port != 0 || settings.tls.replication || settings.tls.cluster;
}

Result<> configure_tls(Env& env, const config::Settings& settings) {
  if (!uses_tls(settings)) return {};
  const config::Tls& tls = settings.tls;
  TRY_DO(check(tls));
  return env.set_tls({.certificate_file = tls.certificate_file,
                      .key_file = tls.key_file,
                      .key_password = tls.key_file_password,
                      .client_certificate_file = tls.client_certificate_file,
                      .client_key_file = tls.client_key_file,
                      .client_key_password = tls.client_key_file_password,
                      .dh_parameters_file = tls.dh_params_file,
                      .ca_certificate_file = tls.ca_certificate_file,
                      .ca_certificate_directory = tls.ca_certificate_directory,
                      .protocols = tls.protocols,
                      .ciphers = tls.ciphers,
                      .cipher_suites = tls.cipher_suites,
                      .clients = wanted_of_clients(tls.client_auth),
                      .prefers_server_ciphers = tls.prefer_server_ciphers,
                      .caches_sessions = tls.session_caching,
                      .session_cache_size = tls.session_cache_size,
                      .session_cache_timeout = tls.session_cache_timeout,
                      .accepts_per_turn = settings.network.new_tls_connections_per_cycle_max});
}

}  // namespace banyan::server
