#include "proxy_settings/pool_keys.h"

#include <fmt/core.h>

#include "base/number.h"

namespace banyan::proxy {
namespace {

constexpr std::uint16_t kPortOfMemcached = 11211;
constexpr unsigned kFailuresOfTwemproxy = 2;

// Removes the last `mark` and the text after it, and returns that text.
std::optional<Bytes> take_last(Bytes& text, char mark) {
  const std::size_t at = text.rfind(mark);
  if (at == Bytes::npos) return std::nullopt;
  const Bytes last = text.substr(at + 1);
  text = text.substr(0, at);
  return last;
}

Result<bool> parse_switch(Bytes text) {
  if (text != "true" && text != "false")
    return fail(fmt::format("'{}' is neither true nor false", text));
  return text == "true";
}

// host:port, where the host may hold colons.
Result<Address> parse_address(Bytes text) {
  Bytes host = text;
  const auto port_text = take_last(host, ':');
  const auto port = parse_unsigned(port_text.value_or(""));
  if (!port || host.empty()) return fail(fmt::format("'{}' is not host:port", text));
  if (*port == 0 || *port > UINT16_MAX) return fail("a port is a number from 1 to 65535");
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  return Address{.host = std::string(host), .port = static_cast<std::uint16_t>(*port), .path = {}};
}

Result<> set_listen(PoolDraft& draft, Bytes text) {
  if (!text.starts_with('/')) {
    TRY(draft.pool.listen, parse_address(text));
    return {};
  }
  if (const auto mode = take_last(text, ' ')) {
    unsigned permissions = 0;
    for (const char c : *mode) {
      if (c < '0' || c > '7' || permissions > 077)
        return fail(fmt::format("'{}' is not a file mode from 0 to 0777", *mode));
      permissions = permissions * 8 + static_cast<unsigned>(c - '0');
    }
    draft.pool.unix_permissions = permissions;
  }
  draft.pool.listen.path = text;
  return {};
}

// Parses the part of a server line that precedes the weight, and turns `name` into the default name
// of the server.
Result<client::Origin> parse_origin(std::string& name, bool is_group) {
  client::Origin origin;
  if (is_group) {
    if (name.empty() || name.find(':') != Bytes::npos) return fail(Errc::syntax);
    origin.sentinel_group = name;
  } else if (name.starts_with('/')) {
    if (name.find(':') != Bytes::npos) return fail(Errc::syntax);
    origin.servers = {{.host = {}, .port = 0, .path = name}};
    name += ':';
  } else {
    if (name.find(':') == Bytes::npos) return fail(Errc::syntax);
    TRY(const Address address, parse_address(name));
    if (address.port == kPortOfMemcached) name.resize(name.rfind(':'));
    origin.servers = {address};
  }
  return origin;
}

Result<> set_servers(PoolDraft& draft, Bytes text) {
  const bool is_group = draft.has("sentinels");
  Bytes rest = text;
  const auto given_name = take_last(rest, ' ');
  const auto weight_text = take_last(rest, ':');
  const auto weight = parse_unsigned(weight_text.value_or(""));
  std::string name(rest);
  Result<client::Origin> origin = parse_origin(name, is_group);
  if (!weight || (!origin && origin.error().code() == Errc::syntax))
    return fail(fmt::format("'{}' is not {}", text,
                            is_group ? "group:weight [name], which `sentinels` requires"
                                     : "host:port:weight [name] or /path:weight [name]"));
  TRY(client::Origin found, std::move(origin));
  if (*weight == 0 || *weight > INT32_MAX) return fail("a weight must be a number of at least 1");
  if (given_name) name = *given_name;
  if (name.empty()) return fail("expected a name after the space");
  draft.origins.push_back(std::move(found));
  draft.pool.members.push_back({std::move(name), static_cast<std::uint32_t>(*weight)});
  return {};
}

Result<> set_hash(PoolDraft& draft, Bytes text) {
  const auto found = topology::find_hash(text);
  if (!found || *found > topology::Hash::jenkins)
    return fail(fmt::format("unknown hash function '{}'", text));
  draft.hash = *found;
  draft.hash_name = text;
  return {};
}

Result<> set_distribution(PoolDraft& draft, Bytes text) {
  if (text == "ketama") {
    draft.distribution = Distribution::ketama;
  } else if (text == "modula") {
    draft.distribution = Distribution::modula;
  } else if (text == "random") {
    draft.distribution = Distribution::random;
  } else {
    return fail(fmt::format("'{}' is not ketama, modula or random", text));
  }
  return {};
}

Result<> set_hash_tag(PoolDraft& draft, Bytes text) {
  if (text.size() != 2) return fail("two characters are needed, for example \"{}\"");
  draft.hash_tag = text;
  return {};
}

Result<> set_reads(PoolDraft& draft, Bytes text) {
  TRY(draft.pool.reads, parse_reads(text));
  return {};
}

Result<> set_server_connections(PoolDraft&, Bytes text) {
  TRY(const auto count, parse_count(text));
  if (count == 0) return fail("the value cannot be 0");
  return {};
}

Result<> set_client_connections(PoolDraft&, Bytes text) {
  TRY_DO(parse_count(text));
  return {};
}

template <bool PoolDraft::* field>
Result<> set_draft_switch(PoolDraft& draft, Bytes text) {
  TRY(draft.*field, parse_switch(text));
  return {};
}

template <bool Pool::* field>
Result<> set_switch(PoolDraft& draft, Bytes text) {
  TRY(draft.pool.*field, parse_switch(text));
  return {};
}

template <std::int64_t PoolDraft::* field>
Result<> set_number(PoolDraft& draft, Bytes text) {
  TRY(draft.*field, parse_count(text));
  return {};
}

template <std::vector<Address> PoolDraft::* field>
Result<> add_address(PoolDraft& draft, Bytes text) {
  TRY(Address address, parse_address(text));
  (draft.*field).push_back(std::move(address));
  return {};
}

Result<Duration> parse_ms(Bytes text) {
  TRY(const auto count, parse_count(text));
  return std::chrono::milliseconds(count);
}

struct Key {
  Bytes name;
  Result<> (*set)(PoolDraft&, Bytes);  // called for each value of a list
  bool is_list = false;
};

constexpr Key kKeys[] = {
    {"listen", set_listen},
    {"servers", set_servers, true},
    {"hash", set_hash},
    {"hash_tag", set_hash_tag},
    {"distribution", set_distribution},
    {"redis", set_draft_switch<&PoolDraft::speaks_redis>},
    {"redis_auth",
     [](PoolDraft& draft, Bytes text) -> Result<> {
       draft.pool.password = text;
       return {};
     }},
    {"redis_db", set_number<&PoolDraft::redis_db>},
    {"timeout",
     [](PoolDraft& draft, Bytes text) -> Result<> {
       TRY(draft.pool.timeout, parse_ms(text));
       return {};
     }},
    {"backlog",
     [](PoolDraft& draft, Bytes text) -> Result<> {
       TRY(const auto count, parse_count(text));
       draft.pool.backlog = static_cast<int>(count);
       return {};
     }},
    {"preconnect", set_switch<&Pool::connects_early>},
    {"tcpkeepalive", set_switch<&Pool::keeps_alive>},
    {"outcome_codes", set_switch<&Pool::has_outcome_codes>},
    {"client_connections", set_client_connections},
    {"server_connections", set_server_connections},
    {"auto_eject_hosts", set_draft_switch<&PoolDraft::ejects>},
    {"server_failure_limit",
     [](PoolDraft& draft, Bytes text) -> Result<> {
       TRY(const auto count, parse_count(text));
       draft.pool.servers.ejection.failures = std::max(1U, static_cast<unsigned>(count));
       return {};
     }},
    {"server_retry_timeout",
     [](PoolDraft& draft, Bytes text) -> Result<> {
       TRY(draft.pool.servers.ejection.pause, parse_ms(text));
       return {};
     }},
    // Keys that Twemproxy does not have.
    {"sentinels", add_address<&PoolDraft::sentinels>, true},
    {"sentinel_auth",
     [](PoolDraft& draft, Bytes text) -> Result<> {
       draft.pool.servers.sentinel_login.password = text;
       return {};
     }},
    {"cluster", add_address<&PoolDraft::cluster>, true},
    {"database", set_number<&PoolDraft::database>},
    {"reads", set_reads},
    {"max_lag",
     [](PoolDraft& draft, Bytes text) -> Result<> {
       TRY(draft.pool.servers.lag_max, parse_ms(text));
       return {};
     }},
    {"zone",
     [](PoolDraft& draft, Bytes text) -> Result<> {
       draft.pool.servers.zone = text;
       return {};
     }},
};

Result<> read_entry(PoolDraft& draft, const Entry& entry) {
  const auto* key = std::ranges::find(kKeys, entry.key.text, &Key::name);
  if (key == std::end(kKeys)) return fail_at(entry.key.line, entry.key.text + ": no such key");
  if (key->is_list != entry.is_list)
    return fail_at(
        entry.key.line,
        entry.key.text + (key->is_list ? ": expected a list, with lines that begin with '-'"
                                       : ": expected a single value, not a list"));
  for (const Text& value : entry.values)
    if (const Result<> set = key->set(draft, value.text); !set)
      return fail_at(value.line, entry.key.text + ": " + set.error().describe());
  return {};
}

}  // namespace

Result<std::int64_t> parse_count(Bytes text) {
  const auto number = parse_unsigned(text);
  if (!number || *number > INT32_MAX)
    return fail(fmt::format("'{}' is not a number from 0 to {}", text, INT32_MAX));
  return static_cast<std::int64_t>(*number);
}

Result<PoolDraft> read_keys(const Section& section) {
  PoolDraft draft{.pool = {.name = section.name.text}};
  draft.pool.servers.ejection.failures = kFailuresOfTwemproxy;
  // A first pass, because `servers` may precede `sentinels`.
  for (const Entry& entry : section.entries)
    if (!draft.keys.insert(entry.key.text).second)
      return fail_at(entry.key.line, entry.key.text + ": this key is given twice");
  for (const Entry& entry : section.entries) TRY_DO(read_entry(draft, entry));
  return draft;
}

}  // namespace banyan::proxy
