#include "library/settings.h"

#include "client/url.h"

namespace banyan::v1::detail {
namespace {

void set(client::Login& login, std::string_view user, std::string_view password) {
  login.user = user;
  login.password = password;
}

}  // namespace

client::Deployment Settings::complete() const {
  using topology::Placement;
  client::Deployment out = deployment;
  if (!places) return out;
  const auto make = [this] {
    switch (*places) {
      case Places::ketama:
        return Placement::ketama(topology::Hash::fnv1a_64, members);
      case Places::modula:
        return Placement::modula(topology::Hash::fnv1a_64, members);
      case Places::jedis:
        return Placement::jedis(members);
      case Places::rendezvous:
        return Placement::rendezvous(members);
      case Places::codis:
        break;
    }
    return Placement::codis(topology::divide_slots(kCodisSlots, members));
  };
  out.placement = std::make_shared<const Placement>(make());
  return out;
}

static ::banyan::Result<client::Deployment> read_url(std::string_view url) {
  TRY(client::Deployment parsed, client::parse_url(url));
  if (!parsed.password_file.empty() || !parsed.sentinel_password_file.empty())
    return fail("server address: the library does not read password files; use Options::user()");
  return parsed;
}

std::shared_ptr<Settings> make_settings(std::string_view url) {
  auto settings = std::make_shared<Settings>();
  if (auto parsed = read_url(url))
    settings->deployment = *std::move(parsed);
  else
    settings->error = parsed.error().describe();
  return settings;
}

std::shared_ptr<Settings> copy(const Settings& settings) {
  return std::make_shared<Settings>(settings);
}

void set_login(Settings& settings, std::string_view user, std::string_view password) {
  set(settings.deployment.login, user, password);
}
void set_sentinel_login(Settings& settings, std::string_view user, std::string_view password) {
  set(settings.deployment.sentinel_login, user, password);
}
void set_name(Settings& settings, std::string_view name) {
  settings.deployment.login.client_name = name;
}
void set_timeouts(Settings& settings, Duration call, Duration connect) {
  settings.timeout = bounded(call);
  settings.deployment.login.connect_timeout = bounded(connect);
  settings.deployment.sentinel_login.connect_timeout = bounded(connect);
}
void set_protocol(Settings& settings, int version) {
  if (version != 2 && version != 3) settings.error = "the protocol version must be 2 or 3";
  settings.deployment.login.protocol = version;
}
void set_replica_reads(Settings& settings, std::string_view zone, Duration lag_max) {
  settings.deployment.zone = zone;
  settings.deployment.login.asks_for_zone = !zone.empty();
  // Zero would allow any lag.
  settings.deployment.lag_max = lag_max < 0ms ? 1ms : bounded(lag_max);
}
void set_own_writes(Settings& settings, bool on) { settings.deployment.finds_own_writes = on; }
void set_durability(Settings& settings, Durability level, Duration timeout, int nodes) {
  client::Words& words = settings.deployment.durability;
  words.clear();
  if (level == Durability::async) return;
  words = {"CLIENT", "DURABILITY", level == Durability::quorum ? "QUORUM" : "FSYNC", "TIMEOUT",
           std::to_string(std::max(bounded(timeout), 1ms).count())};
  if (nodes != 0) words.insert(words.end(), {"NODES", std::to_string(nodes)});
}
void set_repeat_writes(Settings& settings, bool on) { settings.deployment.repeats_writes = on; }
void set_transaction_attempts(Settings& settings, int attempts) {
  if (attempts < 1) settings.error = "a transaction needs at least one attempt";
  settings.transaction_attempts = attempts;
}
void set_cache(Settings& settings, std::size_t bytes) { settings.cache_bytes = bytes; }

void set_tls(Settings& settings, const TlsFiles& files) {
  settings.tls.ca_certificate_file = files.authority;
  settings.tls.client_certificate_file = files.certificate;
  settings.tls.client_key_file = files.key;
  settings.tls_name = {.is_checked = files.checks_name, .name = std::string(files.name)};
}

std::shared_ptr<Settings> make_ring(int places) {
  auto settings = std::make_shared<Settings>();
  settings->places = static_cast<Places>(places);
  settings->error = "the ring has no servers";
  return settings;
}

void add_member(Settings& ring, std::string_view url, int weight, std::string_view name) {
  const bool is_first = ring.deployment.origins.empty();
  if (!is_first && !ring.error.empty()) return;
  auto parsed = read_url(url);
  if (!parsed || parsed->is_cluster || weight < 1 || weight > 10'000) {
    ring.error = !parsed ? parsed.error().describe()
                         : "the members of a ring must be single servers or Sentinel groups, with "
                           "weights from 1 to 10000";
    if (is_first) ring.deployment.origins.emplace_back();  // keeps the error from being cleared
    return;
  }
  if (!is_first && !client::have_same_login(*parsed, ring.deployment)) {
    ring.error = "all servers of a ring need the same user, password, database and TLS setting";
    return;
  }
  client::Origin& origin = parsed->origins[0];
  std::string named(name);
  if (named.empty() && *ring.places != Places::jedis)
    named = origin.sentinel_group.empty() ? origin.servers[0].to_string() : origin.sentinel_group;
  ring.members.push_back({std::move(named), static_cast<std::uint32_t>(weight)});
  if (is_first) {
    ring.error.clear();
    ring.deployment = *std::move(parsed);
  } else {
    ring.deployment.origins.push_back(std::move(origin));
  }
}

}  // namespace banyan::v1::detail
