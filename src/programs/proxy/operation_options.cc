#include "programs/proxy/operation_options.h"

#include <algorithm>
#include <array>
#include <cctype>

#include "base/number.h"
#include "options/address.h"
#include "options/parse.h"

namespace banyan::proxy {

namespace {

using options::Given;

options::Setter store_amount(std::size_t& amount) {
  return [&amount](const Given& given) -> Result<> {
    const auto number = parse_memory(given.value());
    if (!number || *number <= 0) return given.refuse("expected a number such as 1000 or 16mb");
    amount = static_cast<std::size_t>(*number);
    return {};
  };
}

options::Setter append_limit(std::vector<Limit>& limits) {
  return [&limits](const Given& given) -> Result<> {
    TRY_IN(Limit limit, parse_limit(given.value()), given.name);
    limits.push_back(std::move(limit));
    return {};
  };
}

options::Setter store_threshold(std::optional<Duration>& threshold) {
  return [&threshold](const Given& given) -> Result<> {
    const auto us = parse_int(given.value());
    if (!us) return given.refuse("expected a number of microseconds");
    if (*us >= 0) threshold = Duration(*us);  // a negative value turns it off, as in Redis
    return {};
  };
}

options::Setter store_drain(Duration& drain) {
  return [&drain](const Given& given) -> Result<> {
    TRY(const std::int64_t ms, given.number(0, 3'600'000));
    drain = ms * 1ms;
    return {};
  };
}

// Clients take the text before the first colon for the host, so it cannot be an IPv6 address.
options::Setter store_drain_address(std::optional<Address>& address) {
  return [&address](const Given& given) -> Result<> {
    const Bytes text = given.value(), host = text.substr(0, text.find(':'));
    const auto is_in_name = [](char c) {
      return std::isalnum(static_cast<unsigned char>(c)) != 0 || Bytes(".-_").contains(c);
    };
    const auto port = host == text ? 0 : parse_unsigned(text.substr(host.size() + 1)).value_or(0);
    if (host.empty() || parse_unsigned(host) || !std::ranges::all_of(host, is_in_name) ||
        (host != text && (port == 0 || port > UINT16_MAX)))
      return given.refuse("expected HOST or HOST:PORT, where HOST is a name or an IPv4 address");
    address = {.host = std::string(host), .port = static_cast<std::uint16_t>(port), .path = {}};
    return {};
  };
}

options::Setter store_peer_certificate(PeerCertificate& demand) {
  return [&demand](const Given& given) -> Result<> {
    constexpr std::array<Bytes, 3> kWays = {"no", "optional", "yes"};  // in the order of the enum
    const auto way = std::ranges::find(kWays, given.value());
    if (way == kWays.end()) return given.refuse("expected yes, optional or no");
    demand = static_cast<PeerCertificate>(way - kWays.begin());
    return {};
  };
}

std::vector<options::Option> tls_options(Operation& operation) {
  return {
      {.name = "--tls-cert-file",
       .value = "FILE",
       .help = "The certificate of the proxy. The TLS options mean the same as the "
               "server's settings of the same names, and also apply to connections to "
               "servers.",
       .set = options::store(operation.tls.certificate_file)},
      {.name = "--tls-key-file",
       .value = "FILE",
       .help = "The private key of that certificate.",
       .set = options::store(operation.tls.key_file)},
      {.name = "--tls-ca-cert-file",
       .value = "FILE",
       .help = "The certificates of the authorities that the proxy trusts.",
       .set = options::store(operation.tls.ca_certificate_file)},
      {.name = "--tls-auth-clients",
       .value = "yes|optional|no",
       .help = "Whether clients must present a certificate.",
       .set = store_peer_certificate(operation.tls.clients)},
  };
}

}  // namespace

options::Section operation_options(Operation& operation) {
  options::Section section = {
      .title = "Operation (all but the TLS options also work with -c)",
      .options = {
          {.name = "--metrics",
           .value = "ADDRESS",
           .help = "Serve /metrics (for Prometheus), /health and /alive over HTTP at this "
                   "address.",
           .set = options::store_address(operation.metrics)},
          {.name = "--acl-file",
           .value = "FILE",
           .help = "The users of the proxy, in the format of an ACL file of Redis. The servers "
                   "do not know these users.",
           .set = options::store(operation.acl_file)},
          {.name = "--max-clients",
           .value = "N",
           .help = "The largest number of clients that may be connected at once.",
           .set = store_amount(operation.clients_max)},
          {.name = "--max-reply",
           .value = "BYTES",
           .help = "The largest size of the reply to one request.",
           .set = store_amount(operation.reply_max)},
          {.name = "--max-memory",
           .value = "BYTES",
           .help = "The most memory that requests, replies and subscriptions of all clients "
                   "may take together. Beyond it, the clients that hold the most are "
                   "disconnected. The default is 512mb.",
           .set = store_amount(operation.memory_max)},
          {.name = "--limit",
           .value = "SUBJECT=AMOUNT/s",
           .help = "Limit the rate of requests (1000/s) or of bytes (5mb/s). SUBJECT is user, "
                   "user:NAME, address, address:IP or key:PREFIX. The option may be repeated.",
           .set = append_limit(operation.limits)},
          {.name = "--slowlog-slower-than",
           .value = "US",
           .help = "Record requests that take longer than this many microseconds, for SLOWLOG "
                   "to show. The slow log is off without this option.",
           .set = store_threshold(operation.slower_than)},
          {.name = "--drain",
           .value = "MS",
           .help = "On SIGTERM, first let the clients leave that understand the notice MOVING. "
                   "Then close each client's connection when it has no request in progress, "
                   "and exit after this many milliseconds at the latest.",
           .set = store_drain(operation.drain)},
          {.name = "--drain-to",
           .value = "HOST[:PORT]",
           .help = "The address to which the notice MOVING sends clients while the proxy "
                   "drains. Some clients keep it for good, so give that of the load balancer. "
                   "The default port is the one to which a client has connected, and the only "
                   "one allowed if the proxy listens at several addresses.",
           .set = store_drain_address(operation.drain_to)},
          {.name = "--no-coalescing",
           .help = "Never delay a request. By default, a worker with many busy clients sleeps "
                   "for about 0.1 ms between batches of requests, which saves processor time.",
           .set = [&operation](const Given&) -> Result<> {
             operation.coalesces = false;
             return {};
           }},
      }};
  std::ranges::move(tls_options(operation), std::back_inserter(section.options));
  return section;
}

Result<Operation> take_operation(std::vector<std::string>& arguments) {
  Operation operation;
  TRY(arguments, options::extract(operation_options(operation), arguments));
  return operation;
}

}  // namespace banyan::proxy
