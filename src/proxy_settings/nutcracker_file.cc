#include "proxy_settings/nutcracker_file.h"

#include <fmt/core.h>
#include <algorithm>
#include <numeric>

#include "proxy_settings/pool_keys.h"
#include "proxy_settings/sections.h"

namespace banyan::proxy {
namespace {

constexpr std::uint64_t kWorkersMax = 1024;
constexpr std::uint64_t kWeightMax = UINT32_MAX, kModulaWeightMax = 10'000'000;

bool comes_before(const std::string& a, const std::string& b) {
  return a.size() != b.size() ? a.size() < b.size() : a < b;
}

// Sorts the servers by name in Twemproxy's order, and checks that the names are distinct.
Result<> sort_members(PoolDraft& draft) {
  topology::Members& members = draft.pool.members;
  std::vector<std::size_t> order(members.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order, comes_before, [&](std::size_t at) { return members[at].name; });
  topology::Members sorted;
  std::vector<client::Origin> origins;
  for (const std::size_t at : order) {
    if (!sorted.empty() && sorted.back().name == members[at].name)
      return fail(fmt::format("servers: two servers have the name '{}'", members[at].name));
    sorted.push_back(std::move(members[at]));
    origins.push_back(std::move(draft.origins[at]));
  }
  members = std::move(sorted);
  draft.origins = std::move(origins);
  return {};
}

Result<> place_keys(PoolDraft& draft) {
  using topology::Placement;
  topology::Tag tag;
  if (!draft.hash_tag.empty())
    tag = {topology::Tag::Kind::pair, draft.hash_tag[0], draft.hash_tag[1]};
  const topology::Members& members = draft.pool.members;
  std::uint64_t weight = 0;
  for (const topology::Member& member : members) weight += member.weight;
  const bool is_modula = draft.distribution == Distribution::modula;
  if (const std::uint64_t most = is_modula ? kModulaWeightMax : kWeightMax; weight > most)
    return fail(fmt::format("servers: the weights add up to more than {}", most));

  Placement placement = Placement::random(members);
  std::string scheme = "random";
  if (draft.distribution != Distribution::random) {
    placement = is_modula ? Placement::modula(draft.hash, members, tag)
                          : Placement::ketama(draft.hash, members, tag);
    scheme = (is_modula ? "modula:" : "ketama:") + draft.hash_name;
    if (!draft.hash_tag.empty()) scheme += ":" + draft.hash_tag;
  }
  draft.pool.scheme = std::move(scheme);
  draft.pool.servers.placement = std::make_shared<const Placement>(std::move(placement));
  return {};
}

Result<> complete_cluster(PoolDraft& draft) {
  for (const Bytes key : {"servers", "sentinels", "hash", "hash_tag", "distribution",
                          "auto_eject_hosts", "redis_db", "database"})
    if (draft.has(key)) return fail(fmt::format("{}: this key cannot be used with a cluster", key));
  draft.pool.servers.is_cluster = true;
  draft.pool.servers.origins = {{.servers = std::move(draft.cluster)}};
  return {};
}

Result<> complete_ring(PoolDraft& draft) {
  if (draft.origins.empty()) return fail("there are no servers");
  TRY_DO(sort_members(draft));
  TRY_DO(place_keys(draft));
  if (draft.has("sentinels"))
    for (client::Origin& origin : draft.origins) origin.servers = draft.sentinels;
  draft.pool.servers.origins = std::move(draft.origins);
  return {};
}

// Twemproxy selects `redis_db` before it logs in, so servers with a password refuse the SELECT.
// Over Unix sockets it never selects a database. In both cases the data are in database 0.
Result<> choose_database(PoolDraft& draft, std::vector<std::string>& warnings) {
  std::int64_t& database = draft.pool.servers.login.database;
  database = draft.redis_db;
  if (draft.has("database")) {
    if (draft.has("redis_db"))
      return fail("database: this key cannot be used together with redis_db");
    database = draft.database;
    return {};
  }
  if (database == 0) return {};
  const auto& origins = draft.pool.servers.origins;
  const auto local = std::ranges::count_if(
      origins, [](const auto& origin) { return origin.servers[0].host.empty(); });
  if (draft.pool.password.empty() && local == 0) return {};
  if (draft.pool.password.empty() && local != std::ssize(origins))
    return fail(
        "redis_db: Twemproxy uses this database only for servers at host:port, and database 0 for "
        "those at Unix sockets; split them into two pools, or choose one database with the key "
        "`database`");
  warnings.push_back(fmt::format(
      "pool '{}': redis_db is ignored {}, as in Twemproxy, so the data are in database 0. Use "
      "`database: {}` to select that database.",
      draft.pool.name,
      draft.pool.password.empty() ? "for Unix sockets" : "together with redis_auth", database));
  database = 0;
  return {};
}

Result<Pool> complete(PoolDraft draft, std::vector<std::string>& warnings) {
  if (!draft.has("listen")) return fail("listen: this key is required");
  if (!draft.speaks_redis)
    return fail("redis: this key must be true; pools for memcached are not supported");
  if (draft.has("sentinel_auth") && !draft.has("sentinels"))
    return fail("sentinel_auth: this key needs `sentinels`");
  if (draft.has("reads") && !draft.has("sentinels") && !draft.has("cluster"))
    return fail(
        "reads: this key needs `sentinels` or `cluster`, from which the proxy learns the replicas");
  const bool reads_replicas = draft.pool.reads != client::ReadFrom::primary;
  if (draft.has("max_lag") && !reads_replicas)
    return fail("max_lag: this key needs `reads` set to replica, prefer-replica or nearest");
  if (!draft.has("max_lag") && reads_replicas) draft.pool.servers.lag_max = kDefaultLagMax;
  if (!draft.has("outcome_codes")) draft.pool.has_outcome_codes = false;
  if (!draft.ejects) draft.pool.servers.ejection = {};
  if (draft.ejects && draft.has("sentinels"))
    return fail(
        "auto_eject_hosts: this key cannot be used with `sentinels`; the Sentinels replace a "
        "failed server, whereas ejecting it would lose its keys");
  TRY_DO(draft.has("cluster") ? complete_cluster(draft) : complete_ring(draft));
  client::Login& login = draft.pool.servers.login;
  login.password = draft.pool.password;
  login.asks_for_zone = !draft.pool.servers.zone.empty();
  TRY_DO(choose_database(draft, warnings));
  return std::move(draft.pool);
}

Result<> set_workers(Settings& settings, const Section& section) {
  const auto count = parse_count(section.value);
  if (section.name.text != "workers")
    return fail_at(
        section.name.line,
        section.name.text + ": expected the keys of a pool on the following lines, not a value");
  if (!count || *count == 0 || *count > static_cast<std::int64_t>(kWorkersMax))
    return fail_at(section.name.line,
                   fmt::format("workers: a number from 1 to {} is needed", kWorkersMax));
  settings.workers = static_cast<unsigned>(*count);
  return {};
}

Result<> check_differences(const std::vector<Pool>& pools, const Pool& added) {
  for (const Pool& pool : pools) {
    if (pool.name == added.name) return fail("there are two pools of this name");
    if (pool.listen == added.listen)
      return fail(fmt::format("listen: pool '{}' already uses this address", pool.name));
  }
  return {};
}

}  // namespace

Result<Settings> read_nutcracker_file(Bytes text) {
  TRY(const std::vector<Section> sections, read_sections(text));
  Settings settings;
  for (const Section& section : sections) {
    if (!section.value.empty()) {
      TRY_DO(set_workers(settings, section));
      continue;
    }
    TRY(PoolDraft draft, read_keys(section));
    Result<Pool> pool = complete(std::move(draft), settings.warnings);
    Result<> differs = pool ? check_differences(settings.pools, *pool) : Result<>();
    if (!pool || !differs)
      return fail_at(section.name.line,
                     fmt::format("pool '{}': {}", section.name.text,
                                 (pool ? differs.error() : pool.error()).describe()));
    settings.pools.push_back(*std::move(pool));
  }
  if (settings.pools.empty()) return fail("there are no pools");
  std::ranges::sort(settings.pools, comes_before, &Pool::name);
  return settings;
}

}  // namespace banyan::proxy
