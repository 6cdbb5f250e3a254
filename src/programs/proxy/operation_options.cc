#include "programs/proxy/operation_options.h"

#include <fmt/core.h>

#include <array>

#include "base/number.h"

namespace banyan::proxy {

namespace {

struct Option {
  Bytes name;
  Result<> (*set)(Operation& operation, const std::string& value);
};

Result<> set_metrics(Operation& operation, const std::string& value) {
  TRY(operation.metrics, parse_address("--metrics", value));
  return {};
}

Result<std::size_t> parse_bytes(Bytes option, const std::string& value) {
  const auto bytes = parse_memory(value);
  if (bytes && *bytes > 0) return static_cast<std::size_t>(*bytes);
  return fail(fmt::format("{} {}: expected a number, as 1000 or 16mb", option, value));
}

Result<> set_clients_max(Operation& operation, const std::string& value) {
  TRY(operation.clients_max, parse_bytes("--max-clients", value));
  return {};
}

Result<> set_reply_max(Operation& operation, const std::string& value) {
  TRY(operation.reply_max, parse_bytes("--max-reply", value));
  return {};
}

Result<> add_limit(Operation& operation, const std::string& value) {
  TRY_IN(Limit limit, parse_limit(value), "--limit");
  operation.limits.push_back(std::move(limit));
  return {};
}

Result<> set_slower_than(Operation& operation, const std::string& value) {
  const auto us = parse_int(value);
  if (!us) return fail(fmt::format("--slowlog-slower-than {}: expected microseconds", value));
  if (*us >= 0) operation.slower_than = Duration(*us);  // negative: off, as for Redis
  return {};
}

Result<> set_acl_file(Operation& operation, const std::string& value) {
  operation.acl_file = value;
  return {};
}

Result<> set_tls_clients(Operation& operation, const std::string& value) {
  constexpr std::array<Bytes, 3> kWays = {"no", "optional", "yes"};  // as PeerCertificate has them
  const auto way = std::ranges::find(kWays, value);
  if (way == kWays.end())
    return fail(fmt::format("--tls-auth-clients {}: expected yes, optional or no", value));
  operation.tls.clients = static_cast<PeerCertificate>(way - kWays.begin());
  return {};
}

template <std::string TlsOptions::*file>
Result<> set_tls_file(Operation& operation, const std::string& value) {
  operation.tls.*file = value;
  return {};
}

constexpr Option kOptions[] = {
    {"--acl-file", set_acl_file},
    {"--limit", add_limit},
    {"--max-clients", set_clients_max},
    {"--max-reply", set_reply_max},
    {"--metrics", set_metrics},
    {"--slowlog-slower-than", set_slower_than},
    {"--tls-auth-clients", set_tls_clients},
    {"--tls-ca-cert-file", set_tls_file<&TlsOptions::ca_certificate_file>},
    {"--tls-cert-file", set_tls_file<&TlsOptions::certificate_file>},
    {"--tls-key-file", set_tls_file<&TlsOptions::key_file>},
};

}  // namespace

Result<Address> parse_address(Bytes option, const std::string& text) {
  if (text.starts_with('/')) return Address{.host = {}, .path = text};
  const std::size_t colon = text.rfind(':');
  const auto port = parse_unsigned(colon == std::string::npos ? text : text.substr(colon + 1));
  if (!port || *port > UINT16_MAX)
    return fail(fmt::format("{} {}: expected PORT, HOST:PORT or /path", option, text));
  std::string host = colon == std::string::npos ? "127.0.0.1" : text.substr(0, colon);
  if (host.size() > 2 && host.front() == '[' && host.back() == ']')
    host = host.substr(1, host.size() - 2);
  return Address{.host = std::move(host), .port = static_cast<std::uint16_t>(*port), .path = {}};
}

Result<Operation> take_operation(std::vector<std::string>& arguments) {
  Operation operation;
  std::vector<std::string> others;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const auto option = std::ranges::find(kOptions, arguments[i], &Option::name);
    if (option == std::end(kOptions)) {
      others.push_back(std::move(arguments[i]));
      continue;
    }
    if (i + 1 == arguments.size()) return fail(arguments[i] + " needs a value");
    TRY_DO(option->set(operation, arguments[++i]));
  }
  arguments = std::move(others);
  return operation;
}

}  // namespace banyan::proxy
