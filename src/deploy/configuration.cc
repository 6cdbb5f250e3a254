#include "deploy/configuration.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "config/words.h"
#include "deploy/settings.h"
#include "operations/answers.h"

namespace banyan::deploy {
namespace {

void add_line(std::string& text, Bytes name, Bytes value) {
  if (!value.empty()) text += fmt::format("{} {}\n", name, config::quote_if_needed(value));
}

void add_network(std::string& text, const Description& description, const Member& member) {
  // A name may stand for a loopback address on its own machine, so only an address is bound.
  if (is_ip_address(member.host)) {
    add_line(text, "bind", member.host);
    add_line(text, "bind-source-addr", member.host);
  }
  add_line(text, "port", description.tls ? "0" : std::to_string(member.port));
  if (!description.tls) return;
  add_line(text, "tls-port", std::to_string(member.port));
  add_line(text, "tls-cert-file", description.tls->certificate_file);
  add_line(text, "tls-key-file", description.tls->key_file);
  add_line(text, "tls-ca-cert-file", description.tls->ca_file);
  text += "tls-auth-clients no\ntls-replication yes\n";
  if (description.is_cluster) text += "tls-cluster yes\n";
  if (member.is_sentinel) text += "tls-auto-reload-interval 60\n";
}

void add_server(std::string& text, const Description& description,
                const std::vector<Member>& members, const Member& member) {
  add_line(text, "availability-zone", member.zone);
  if (description.has_quorum) text += "repl-ack-mode quorum\n";
  if (description.is_cluster) {
    text += "cluster-enabled yes\ncluster-allow-replica-migration no\n";
    add_line(text, is_ip_address(member.host) ? "cluster-announce-ip" : "cluster-announce-hostname",
             member.host);
  } else {
    add_line(text, "replica-announce-ip", member.host);
  }
  if (description.has_quorum && !description.is_cluster) {
    text += "repl-voters";
    for (const Member& each : members)
      if (each.is_wanted && !each.is_sentinel) text += " " + each.address();
    text += "\n";
  }
  for (const Setting& setting : description.settings) text += line_of(setting);
  add_line(text, "described-settings", names_of(description.settings));
}

std::string percent_encoded(Bytes path) {
  std::string text;
  for (const char c : path)
    text += Bytes("%&?= ").contains(c) ? fmt::format("%{:02x}", int{c}) : std::string(1, c);
  return text;
}

void add_options(Options& options, const Options& more) {
  options.insert(options.end(), more.begin(), more.end());
}

}  // namespace

std::string heading_of(const Description& description) {
  return fmt::format("# This file belongs to the deployment {}. Change its description instead.\n",
                     description.name);
}

std::string described_file(const Description& description, const std::vector<Member>& members,
                           const Member& member, const Paths& paths) {
  std::string text = heading_of(description);
  add_network(text, description, member);
  add_line(text, "dir", paths.directory);
  add_line(text, "logfile", paths.log_file);
  add_line(text, "aclfile", paths.acl_file);
  add_line(text, "masteruser", kInternalUser);
  add_line(text, "masterauth-file", paths.password_file);
  // The ports of the metrics follow those of the servers, if these differ from shard to shard.
  const int offset = member.is_sentinel ? 0 : member.port - description.port;
  if (description.metrics_port != 0 && (!member.is_sentinel || description.machines.empty()))
    add_line(text, "metrics-port", std::to_string(description.metrics_port + offset));
  if (!member.is_sentinel) {
    add_server(text, description, members, member);
    return text;
  }
  text += "sentinel resolve-hostnames yes\nsentinel announce-hostnames yes\n";
  add_line(text, "sentinel announce-ip", member.host);
  add_line(text, "sentinel sentinel-user", kInternalUser);
  add_line(text, "sentinel sentinel-pass-file", paths.password_file);
  return text;
}

std::string url_of(const Description& description, const std::vector<std::string>& seeds,
                   const std::string& password_file, bool passes_logins_on) {
  const std::string file = percent_encoded(password_file);
  std::vector<std::string> parameters;
  if (!passes_logins_on) parameters.push_back("password-file=" + file);
  if (description.has_sentinels)
    parameters.push_back(
        fmt::format("sentinel-user={}&sentinel-password-file={}", kInternalUser, file));
  return fmt::format("{}{}://{}{}{}{}{}", description.tls ? "rediss" : "redis",
                     description.is_cluster      ? "+cluster"
                     : description.has_sentinels ? "+sentinel"
                                                 : "",
                     passes_logins_on ? "" : fmt::format("{}@", kInternalUser),
                     fmt::join(seeds, ","),
                     description.has_sentinels ? "/" + description.group_name : "",
                     parameters.empty() ? "" : "?", fmt::join(parameters, "&"));
}

Options proxy_options(const Description& description, const std::string& host,
                      const std::string& url) {
  Options options;
  for (const int port : {description.proxy_port, description.proxy_port + 1}) {
    const std::string address =
        operations::address_text(is_ip_address(host) ? host : "0.0.0.0", std::to_string(port));
    // A listener with TLS needs a plain address too, which only its own machine can reach.
    const std::string local = fmt::format("{}:{}", host.starts_with("127.") ? host : "127.0.0.1",
                                          port + kPlainProxyPortAbove);
    options.push_back({"listen", description.tls ? local : address, url});
    if (description.tls) options.push_back({"tls-listen", address});
    if (!description.proxy_pin.empty()) options.push_back({"pin", description.proxy_pin});
    if (description.is_proxy_non_atomic) options.push_back({"non-atomic"});
  }
  if (description.is_cluster || description.has_sentinels)
    options.push_back({"reads", "prefer-replica"});
  options.push_back({"drain", "5000"});
  if (description.tls)
    add_options(options, {{"tls-cert-file", description.tls->certificate_file},
                          {"tls-key-file", description.tls->key_file},
                          {"tls-ca-cert-file", description.tls->ca_file},
                          {"tls-auth-clients", "no"}});
  return options;
}

// The authority is the deployment's own, and its certificate need not name every server.
Options client_tls_options(const Description& description) {
  if (!description.tls) return {};
  return {{"tls-ca-cert-file", description.tls->ca_file}, {"tls-skip-name-check"}};
}

Options store_options(const Store& store) {
  Options options = {{"s3-endpoint", store.endpoint},
                     {"s3-region", store.region},
                     {"s3-credentials", store.credentials_file},
                     {"key-file", store.key_file}};
  std::erase_if(options, [](const auto& option) { return option[1].empty(); });
  return options;
}

Options backup_options(const Description& description, const std::string& url) {
  const Backup& backup = *description.backup;
  Options options = {{"source", url},
                     {"to", backup.store.place},
                     {"schedule", backup.schedule},
                     {"keep", backup.keep}};
  if (backup.is_new_source) options.push_back({"new-source"});
  add_options(options, store_options(backup.store));
  add_options(options, client_tls_options(description));
  return options;
}

}  // namespace banyan::deploy
