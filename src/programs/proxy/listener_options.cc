#include "programs/proxy/listener_options.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>

#include "base/number.h"
#include "client/url.h"
#include "options/address.h"
#include "programs/proxy/operation_options.h"
#include "programs/proxy/pinning/key_prefix.h"
#include "topology/placement.h"

namespace banyan::proxy {

namespace {

using options::Given;

constexpr std::int64_t kWorkersMax = 256, kMillisecondsMax = 86'400'000;

// Names a server as Twemproxy names one that has no explicit name, so that both put each key on the
// same server.
std::string name_of(const client::Origin& origin) {
  if (!origin.sentinel_group.empty()) return origin.sentinel_group;
  const Address& address = origin.servers[0];
  if (!address.path.empty()) return address.path;
  constexpr std::uint16_t kUnnamedPort = 11211;
  return address.port == kUnnamedPort ? address.host
                                      : fmt::format("{}:{}", address.host, address.port);
}

Result<topology::Placement> parse_ring(const std::string& text,
                                       const std::vector<client::Origin>& origins) {
  const std::size_t colon = text.find(':');
  const std::string way = text.substr(0, colon);
  const auto hash = colon == std::string::npos ? topology::Hash::fnv1a_64
                                               : topology::find_hash(text.substr(colon + 1));
  topology::Members members;
  for (const client::Origin& origin : origins) members.push_back({.name = name_of(origin)});
  if (hash && way == "ketama") return topology::Placement::ketama(*hash, members);
  if (hash && way == "modula") return topology::Placement::modula(*hash, members);
  if (colon == std::string::npos && way == "rendezvous")
    return topology::Placement::rendezvous(members);
  if (colon == std::string::npos && way == "jedis") return topology::Placement::jedis(members);
  return fail(fmt::format("--ring {}: unknown distribution or hash function", text));
}

Result<> place_on_ring(client::Deployment& servers, const std::string& ring) {
  TRY(topology::Placement placement, parse_ring(ring, servers.origins));
  servers.placement = std::make_shared<const topology::Placement>(std::move(placement));
  return {};
}

// ADDRESS URL...
Result<> add_pool(std::vector<Pool>& pools, const Given& given) {
  Pool& pool = pools.emplace_back(Pool{.name = given.value()});
  TRY(pool.listen, options::parse_address(given));
  TRY(pool.servers, client::parse_url(given.values[1]));
  for (const std::string& url : given.values.subspan(2)) {
    TRY(client::Deployment more, client::parse_url(url));
    if (more.is_cluster || pool.servers.is_cluster)
      return fail("a cluster cannot be part of a ring: " + name_of(more.origins[0]));
    if (!client::have_same_login(more, pool.servers))
      return fail(fmt::format(
          "{}: all URLs of a ring need the same user, password, database and use of TLS",
          name_of(more.origins[0])));
    pool.servers.origins.push_back(std::move(more.origins[0]));
  }
  return pool.servers.origins.size() > 1 ? place_on_ring(pool.servers, "ketama") : Result<>();
}

// Returns the setter of an option that belongs to the --listen before it.
options::Setter for_last_pool(std::vector<Pool>& pools, Result<> (*set)(Pool&, const Given&)) {
  return [&pools, set](const Given& given) -> Result<> {
    if (pools.empty()) return fail(fmt::format("{} must follow --listen", given.name));
    return set(pools.back(), given);
  };
}

Result<> set_ring(Pool& pool, const Given& given) {
  if (pool.servers.origins.size() < 2)
    return fail("--ring must follow a --listen with several URLs");
  if (pool.servers.has_prefixes()) return fail("--ring must come before --prefix");
  return place_on_ring(pool.servers, given.value());
}

Result<> set_password(Pool& pool, const Given& given) {
  pool.password = given.value();
  return {};
}

Result<> set_password_file(Pool& pool, const Given& given) {
  pool.password_file = given.value();
  return {};
}

Result<> set_hash_tag(Pool& pool, const Given& given) {
  const std::string& marks = given.value();
  if (marks.size() != 2) return given.refuse("expected two characters, such as {}");
  pool.tag = {.kind = topology::Tag::Kind::pair, .open = marks[0], .close = marks[1]};
  return {};
}

// [USER=]TAG
Result<> add_pin(Pool& pool, const Given& given) {
  const std::size_t equals = given.value().rfind('=');
  const bool has_user = equals != std::string::npos;
  const std::string tag = given.value().substr(has_user ? equals + 1 : 0);
  if (equals == 0 || !KeyPrefix::is_tag(tag))
    return given.refuse("expected TAG or USER=TAG, with a tag of letters, digits, '-' and '_'");
  std::string& pin = has_user ? pool.user_pins[given.value().substr(0, equals)] : pool.pin;
  if (!pin.empty()) return given.refuse("these clients are already pinned to " + pin);
  pin = tag;
  return {};
}

Result<> set_repeat_writes(Pool& pool, const Given& /*given*/) {
  pool.servers.repeats_writes = true;
  return {};
}

Result<> set_non_atomic(Pool& pool, const Given& /*given*/) {
  pool.is_non_atomic = true;
  return {};
}

Result<> set_sentinel_user(Pool& pool, const Given& given) {
  pool.servers.sentinel_login.user = given.value();
  return {};
}

Result<> set_sentinel_password(Pool& pool, const Given& given) {
  pool.servers.sentinel_login.password = given.value();
  return {};
}

Result<> set_tls_listen(Pool& pool, const Given& given) {
  TRY(pool.tls_listen, options::parse_address(given));
  return {};
}

Result<> set_own_writes(Pool& pool, const Given& /*given*/) {
  pool.reads_own_writes = true;
  return {};
}

Result<> set_reads(Pool& pool, const Given& given) {
  TRY_IN(pool.reads, parse_reads(given.value()), given.name);
  pool.servers.lag_max = pool.reads == client::ReadFrom::primary ? 0us : kDefaultLagMax;
  return {};
}

// USER,USER...
Result<> set_readers(Pool& pool, const Given& given) {
  const std::string& text = given.value();
  if (pool.reads == client::ReadFrom::primary)
    return fail("--reads-for must follow --reads replica, prefer-replica or nearest");
  for (const auto name : std::views::split(text, ','))
    pool.readers.emplace_back(name.begin(), name.end());
  if (text.empty() || std::ranges::count(pool.readers, "") > 0)
    return fail("--reads-for: a user name is empty");
  return {};
}

Result<> set_zone(Pool& pool, const Given& given) {
  pool.servers.zone = given.value();
  return {};
}

Result<> set_slots(Pool& pool, const Given& given) {
  client::Deployment& servers = pool.servers;
  const auto slots = parse_unsigned(given.value());
  if (slots != kCodisSlots && slots != kClusterSlots)
    return given.refuse("expected 1024 (as in Codis) or 16384");
  if (servers.is_cluster || servers.has_prefixes() || servers.login.database != 0)
    return fail(
        "--slots cannot be used with a cluster, with --prefix, or with a database other than 0");
  servers.slots = static_cast<std::uint32_t>(*slots);
  servers.placement = nullptr;
  return {};
}

Result<> set_lag(Pool& pool, const Given& given) {
  TRY(const std::int64_t ms, given.number(0, kMillisecondsMax));
  if (pool.reads == client::ReadFrom::primary)
    return fail("--max-lag must follow --reads replica, prefer-replica or nearest");
  pool.servers.lag_max = ms * 1ms;
  return {};
}

// ADDRESS,ADDRESS...
Result<> set_order(Pool& pool, const Given& given) {
  TRY_IN(const client::Deployment named, client::parse_url("redis://" + given.value()), given.name);
  pool.servers.order = named.origins[0].servers;
  return {};
}

// KEYS:BYTES
Result<> set_hot(Pool& pool, const Given& given) {
  const std::string& text = given.value();
  const std::size_t colon = text.find(':');
  const auto keys = parse_unsigned(Bytes(text).substr(0, colon));
  const auto bytes =
      colon == text.npos ? std::nullopt : parse_memory(Bytes(text).substr(colon + 1));
  if (!keys || *keys == 0 || !bytes || *bytes <= 0)
    return given.refuse("expected KEYS:BYTES, such as 100:10mb");
  pool.hot = {.keys = *keys, .bytes = static_cast<std::size_t>(*bytes)};
  return {};
}

// All servers of a pool must accept the same login.
Result<> add_prefix(Pool& pool, const Given& given) {
  const std::string &prefix = given.values[0], &url = given.values[1];
  client::Deployment& servers = pool.servers;
  TRY_IN(client::Deployment more, client::parse_url(url), "--prefix " + prefix);
  if (prefix.empty())
    return fail("--prefix must not be empty; keys without a prefix go to the URL of --listen");
  if (more.is_cluster || servers.is_cluster)
    return fail(
        fmt::format("--prefix {}: a cluster cannot share a --listen with other servers", prefix));
  if (!client::have_same_login(more, servers))
    return fail(
        fmt::format("--prefix {}: user, password and database must be those of --listen", prefix));
  if (servers.placement == nullptr)
    servers.placement = std::make_shared<const topology::Placement>(
        topology::Placement::modula(topology::Hash::crc16, {{.name = "all"}}));
  for (const auto& each : servers.placement->prefixes())
    if (each.text == prefix) return fail(fmt::format("--prefix {} is given twice", prefix));
  servers.placement = std::make_shared<const topology::Placement>(servers.placement->with_prefix(
      {.text = prefix, .member = static_cast<std::uint32_t>(servers.origins.size())}));
  servers.origins.push_back(std::move(more.origins[0]));
  return {};
}

Result<> add_site(Pool& pool, const Given& given) {
  const std::string& name = given.values[0];
  client::Deployment& servers = pool.servers;
  TRY_IN(client::Deployment more, client::parse_url(given.values[1]), "--site " + name);
  if (name.empty()) return fail("--site: the name is empty");
  if (more.is_cluster || servers.is_cluster)
    return fail(fmt::format("--site {}: the sites of a --listen cannot be clusters", name));
  if (!client::have_same_login(more, servers))
    return fail(
        fmt::format("--site {}: user, password and database must be those of --listen", name));
  if (std::ranges::count(servers.origins, name, &client::Origin::site) > 0)
    return fail(fmt::format("--site {} is given twice", name));
  servers.origins.emplace_back(std::move(more.origins[0])).site = name;
  return {};
}

Result<> check_sites(const Pool& pool) {
  const client::Deployment& servers = pool.servers;
  if (std::ranges::all_of(servers.origins, &std::string::empty, &client::Origin::site)) return {};
  if (servers.placement != nullptr || servers.slots != 0)
    return fail("--site cannot be used with a ring, with --prefix or with --slots");
  if (pool.reads != client::ReadFrom::primary) return fail("--site cannot be used with --reads");
  return {};
}

Result<> complete_listener(Pool& pool) {
  client::Deployment& servers = pool.servers;
  TRY_DO(check_sites(pool));
  servers.login.asks_for_zone = !servers.zone.empty();
  if (!pool.password.empty() && !pool.password_file.empty())
    return fail("--password and --password-file cannot be used together");
  if (!servers.sentinel_login.user.empty() && servers.sentinel_login.password.empty() &&
      servers.sentinel_password_file.empty())
    return fail("--sentinel-user needs --sentinel-password");
  if (pool.tag) {
    if (servers.placement == nullptr)
      return fail("--hash-tag applies only to a ring; slots always use the tag {}");
    servers.placement =
        std::make_shared<const topology::Placement>(servers.placement->with_tag(*pool.tag));
  }
  const bool may_have_replicas =
      servers.is_cluster || std::ranges::any_of(servers.origins, [](const client::Origin& origin) {
        return !origin.sentinel_group.empty() || origin.servers.size() > 1;
      });
  if (pool.reads != client::ReadFrom::primary && !may_have_replicas)
    return fail(fmt::format("--reads: the servers of {} have no replicas", pool.name));
  if (!pool.reads_own_writes) return {};
  if (pool.reads != client::ReadFrom::replica && pool.reads != client::ReadFrom::nearest)
    return fail("--read-own-writes needs --reads prefer-replica or nearest");
  if (servers.lag_max == 0us)
    return fail(
        "--read-own-writes needs a --max-lag above 0, because the proxy monitors the replicas only "
        "then");
  return {};
}

}  // namespace

options::Section basic_options(Listeners& listeners) {
  std::vector<Pool>& pools = listeners.settings.pools;
  const auto set_timeout = [&listeners](const Given& given) -> Result<> {
    TRY(const std::int64_t ms, given.number(0, kMillisecondsMax));
    listeners.timeout = ms * 1ms;
    return {};
  };
  return {
      .title = "Listeners",
      .options = {
          {.name = "--listen",
           .value = "ADDRESS URL",
           .more = "URL",
           .help = "Accept clients at ADDRESS, and pass their requests to these servers. "
                   "Several URLs form a ring, in which each server or group holds a part of "
                   "the keys. The option may be repeated.",
           .set = [&pools](const Given& given) { return add_pool(pools, given); },
           .needs = "an address and a URL"},
          {.name = "--ring",
           .value = "METHOD[:HASH]",
           .help = "How the ring of the preceding --listen distributes keys: ketama (the "
                   "default), modula, rendezvous or jedis. The first two take one of "
                   "Twemproxy's hashes, by default fnv1a_64.",
           .set = for_last_pool(pools, set_ring)},
          {.name = "--hash-tag",
           .value = "XY",
           .help =
               "In the ring of the preceding --listen, hash only the part of a key between these "
               "two characters, for example {}. This changes the server of keys that contain them.",
           .set = for_last_pool(pools, set_hash_tag)},
          {.name = "--password",
           .value = "PASSWORD",
           .help = "The password that clients of the preceding --listen must send with AUTH.",
           .set = for_last_pool(pools, set_password),
           .is_secret = true},
          {.name = "--password-file",
           .value = "FILE",
           .help = "Read that password from the first line of this file.",
           .set = for_last_pool(pools, set_password_file)},
          {.name = "--workers",
           .value = "N",
           .help = "The number of threads that serve clients. The default is 1.",
           .set = options::store_number(listeners.settings.workers, 1, kWorkersMax)},
          {.name = "--timeout",
           .value = "MS",
           .help = "How many milliseconds a request may take. The default is 10000, and 0 "
                   "means no limit.",
           .set = set_timeout},
      }};
}

options::Section pool_options(std::vector<Pool>& pools) {
  return {.title = "Further options of the preceding --listen",
          .options = {
              {.name = "--tls-listen",
               .value = "ADDRESS",
               .help = "Also accept clients that use TLS, at this address.",
               .set = for_last_pool(pools, set_tls_listen)},
              {.name = "--slots",
               .value = "N",
               .help = "Distribute the keys over the groups by 1024 or 16384 slots, which "
                       "banyan-dashboard assigns. The URL of any one group is enough.",
               .set = for_last_pool(pools, set_slots)},
              {.name = "--prefix",
               .value = "TEXT URL",
               .help = "Keys that begin with TEXT are on these servers. If several prefixes match, "
                       "the longest one counts.",
               .set = for_last_pool(pools, add_prefix),
               .needs = "a prefix and a URL"},
              {.name = "--site",
               .value = "NAME URL",
               .help = "The servers of another active site. Keys that have their home in that site "
                       "are read and written there. The option may be repeated.",
               .set = for_last_pool(pools, add_site),
               .needs = "the name of a site and a URL"},
              {.name = "--pin",
               .value = "[USER=]TAG",
               .help = "Keep all keys of the clients, or of this user, on one shard, so that any "
                       "keys can be used together. With slots, the servers store each key as "
                       "{TAG}key. The option may be repeated.",
               .set = for_last_pool(pools, add_pin)},
              {.name = "--non-atomic",
               .help = "Run transactions, pops, renames, XREAD and reads of several sets even if "
                       "their keys are on several shards. They are then not atomic.",
               .set = for_last_pool(pools, set_non_atomic)},
              {.name = "--repeat-writes",
               .help = "Send a write again if its server fails before it replies, instead of "
                       "reporting an error. The write may then run twice.",
               .set = for_last_pool(pools, set_repeat_writes)},
              {.name = "--sentinel-user",
               .value = "NAME",
               .help = "The user with which the proxy logs in to the Sentinels.",
               .set = for_last_pool(pools, set_sentinel_user)},
              {.name = "--sentinel-password",
               .value = "PASSWORD",
               .help = "The password with which the proxy logs in to the Sentinels.",
               .set = for_last_pool(pools, set_sentinel_password),
               .is_secret = true},
          }};
}

options::Section read_options(std::vector<Pool>& pools) {
  return {
      .title = "Where the reads of the preceding --listen go",
      .options = {
          {.name = "--reads",
           .value = "POLICY",
           .help = "Which servers answer reads: primary, replica, prefer-replica or nearest. "
                   "With prefer-replica, the primary answers while no replica is suitable. "
                   "With nearest, any server may answer, and those in the zone of the proxy "
                   "come first.",
           .set = for_last_pool(pools, set_reads)},
          {.name = "--reads-for",
           .value = "USER,...",
           .help = "Apply --reads only to these users. All others read from the primary.",
           .set = for_last_pool(pools, set_readers)},
          {.name = "--max-lag",
           .value = "MS",
           .help = "How many milliseconds a replica may lag and still answer reads. The default is "
                   "1000, and 0 allows any lag.",
           .set = for_last_pool(pools, set_lag)},
          {.name = "--read-own-writes",
           .help = "Let each client see its own writes: it reads from the primary until a "
                   "replica has them.",
           .set = for_last_pool(pools, set_own_writes)},
          {.name = "--zone",
           .value = "NAME",
           .help = "The zone of this proxy. Servers with the same availability-zone count as near.",
           .set = for_last_pool(pools, set_zone)},
          {.name = "--prefer",
           .value = "ADDRESS,...",
           .help = "Replicas, in the order in which the proxy prefers them for reads.",
           .set = for_last_pool(pools, set_order)},
          {.name = "--hot-keys",
           .value = "KEYS:BYTES",
           .help = "Answer reads of up to this many hot strings, hashes and JSON documents from "
                   "the memory of the proxy, for example 100:10mb.",
           .set = for_last_pool(pools, set_hot)},
      }};
}

Result<Settings> complete_listeners(Listeners listeners) {
  if (listeners.settings.pools.empty()) return fail("at least one --listen is needed");
  for (Pool& pool : listeners.settings.pools) {
    pool.timeout = listeners.timeout;
    TRY_DO(complete_listener(pool));
  }
  return std::move(listeners.settings);
}

}  // namespace banyan::proxy
