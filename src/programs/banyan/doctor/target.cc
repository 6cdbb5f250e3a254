#include "programs/banyan/doctor/target.h"

#include <cstdlib>

#include "base/host_port.h"
#include "base/password_file.h"
#include "base/tls_options.h"
#include "client/url.h"

namespace banyan::doctor {

namespace {

// "/etc/banyan/sentinel@26380.conf" belongs to banyan-sentinel@26380.
std::string service_of(const std::string& path) {
  if (directory_of(path) != "/etc/banyan") return "";
  const std::string name = path.substr(path.rfind('/') + 1, path.size() - path.rfind('/') - 6);
  return name.starts_with("sentinel") ? "banyan-" + name : name;
}

// Returns the address at which a server with this `bind` setting is reached from its own machine.
std::string host_of(const config::Network& network) {
  if (network.bind.empty()) return "127.0.0.1";
  std::string first = network.bind.front();
  if (first.starts_with('-')) first.erase(0, 1);
  return first == "*" || first == "0.0.0.0" ? "127.0.0.1" : first == "::*" ? "::1" : first;
}

}  // namespace

std::string password_from_environment() {
  const char* given = std::getenv("REDISCLI_AUTH");
  return given == nullptr ? "" : given;
}

Result<Target> target_of_file(Files& files, const std::string& path, Modules modules) {
  const bool is_sentinel = path.substr(path.rfind('/') + 1).starts_with("sentinel");
  config::CommandLine command_line;
  command_line.sentinel = is_sentinel;
  command_line.config_file = path;
  command_line.skips_modules = modules == Modules::skipped;
  TRY(config::Loaded loaded, config::load(files, command_line, nullptr));
  const config::Settings& settings = loaded.settings;
  Access access{
      .address = {.host = host_of(settings.network), .port = settings.network.port, .path = {}},
      .password = settings.security.password};
  if (access.password.empty()) access.password = password_from_environment();
  // An ACL file has only hashes, but the servers of a group log in to each other with its users.
  if (const config::Replication& link = settings.replication;
      access.password.empty() && !settings.security.acl_file.empty()) {
    access.password = link.primary_password_file.empty()
                          ? link.primary_password
                          : read_password(files, link.primary_password_file).value_or("");
    if (!access.password.empty()) access.user = link.primary_user;
  }
  if (settings.network.port == 0) {
    access.is_encrypted = settings.tls.port != 0;
    access.address.port = settings.tls.port;
    if (!access.is_encrypted)
      access.address = {.host = {}, .port = 0, .path = settings.network.unix_socket};
  }
  std::string service = service_of(loaded.config_file);
  return Target{
      .access = std::move(access), .service = std::move(service), .loaded = std::move(loaded)};
}

Result<Target> target_of(Files& files, const std::string& word) {
  if (word.ends_with(".conf")) return target_of_file(files, word);
  Target target{.access = {.password = password_from_environment()}};
  if (word.starts_with('/')) {
    target.access.address.path = word;
    return target;
  }
  if (word.contains("://")) {
    TRY(client::Deployment servers, client::parse_url(word));
    TRY_DO(client::read_password_files(files, servers));
    const client::Login& login = servers.login;
    target.access.address = servers.origins.front().servers.front();
    target.access.is_encrypted = login.is_encrypted;
    target.access.user = login.user;
    if (!login.password.empty()) target.access.password = login.password;
    return target;
  }
  const auto parts = split_host_port(word, "127.0.0.1");
  if (!parts || !parts->is_plain_port)
    return fail(
        "'" + word +
        "' is not a valid server: expected HOST:PORT, PORT, a URL, or a file that ends in .conf");
  target.access.address = {
      .host = std::string(parts->bare_host()), .port = parts->port, .path = {}};
  return target;
}

Result<> prepare_tls(Env& env, const Target& target) {
  if (!target.access.is_encrypted) return {};
  const config::Tls& tls = target.loaded.settings.tls;
  TlsOptions options;
  options.certificate_file = tls.certificate_file;
  options.key_file = tls.key_file;
  options.key_password = tls.key_file_password;
  options.client_certificate_file = tls.client_certificate_file;
  options.client_key_file = tls.client_key_file;
  options.client_key_password = tls.client_key_file_password;
  options.ca_certificate_file = tls.ca_certificate_file;
  options.ca_certificate_directory = tls.ca_certificate_directory;
  return env.set_tls(options);
}

}  // namespace banyan::doctor
