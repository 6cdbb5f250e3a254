#include "programs/proxy/tls.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/crc.h"
#include "net/certificate_ends.h"

namespace banyan::proxy {
namespace {

std::uint64_t digest_of_certificates(Files& files, const TlsOptions& tls) {
  std::uint64_t digest = 0;
  for (const std::string* path : {&tls.certificate_file, &tls.key_file, &tls.ca_certificate_file})
    if (!path->empty()) digest = crc64(digest, read_whole_file(files, *path).value_or(""));
  return digest;
}

void reload_certificates(net::KernelEnv& env, const Settings& settings, Proxy& proxy) {
  if (const Result<> read = configure_tls(env, settings); !read)
    return fmt::print(stderr,
                      "banyan-proxy: cannot reload the certificates; keeping the old ones: {}\n",
                      read.error().describe());
  note_certificate_ends(env, settings.operation.tls, proxy);
}

void reload_after_change(net::KernelEnv& env, const Settings& settings, Proxy& proxy,
                         std::uint64_t loaded) {
  constexpr Duration kInterval = 5s;
  env.main_loop().call_after(kInterval, [&env, &settings, &proxy, loaded] {
    const std::uint64_t present = digest_of_certificates(env.files(), settings.operation.tls);
    if (present != loaded) reload_certificates(env, settings, proxy);
    reload_after_change(env, settings, proxy, present);
  });
}

}  // namespace

void note_certificate_ends(net::KernelEnv& env, const TlsOptions& tls, Proxy& proxy) {
  proxy.main_worker().certificate_ends =
      net::read_certificate_ends(env.files(), tls.certificate_file, "", tls.ca_certificate_file);
}

void watch_certificates(net::KernelEnv& env, const Settings& settings, Proxy& proxy) {
  env.on_signal(Signal::hang_up,
                [&env, &settings, &proxy] { reload_certificates(env, settings, proxy); });
  if (const std::uint64_t digest = digest_of_certificates(env.files(), settings.operation.tls))
    reload_after_change(env, settings, proxy, digest);
}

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
