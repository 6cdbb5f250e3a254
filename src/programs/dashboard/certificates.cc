#include "programs/dashboard/certificates.h"

#include <fmt/core.h>

#include <set>

namespace banyan::dashboard {

Result<> read_certificates(net::KernelEnv& env, const CommandLine& config) {
  if (config.tls_listen) TRY_DO(env.set_tls(config.tls));
  if (!config.connects_with_tls()) return {};
  return env.set_client_tls(config.tls, {.is_checked = config.checks_tls_names});
}

std::optional<HttpTls> tls_between_dashboards(const CommandLine& config) {
  if (!config.tls_listen) return std::nullopt;
  return HttpTls{.ca_file = config.tls.ca_certificate_file};
}

Loop::ListenOptions https_listen_options(std::function<void(const std::string&)> log) {
  constexpr std::size_t kCausesMax = 32;
  const auto logged = std::make_shared<std::set<std::string>>();
  return {.is_encrypted = true,
          .on_refused = [log = std::move(log), logged](const Error& why, const Address& peer,
                                                       const Address&) {
            if (logged->size() < kCausesMax && logged->insert(why.describe()).second)
              log(fmt::format("The TLS handshake with {} failed: {}. This cause is logged once.",
                              peer.host, why.describe()));
          }};
}

}  // namespace banyan::dashboard
