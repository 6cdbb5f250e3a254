#include "programs/proxy/listener_options.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>

#include "base/number.h"
#include "client/url.h"
#include "topology/placement.h"

namespace banyan::proxy {

namespace {

constexpr std::int64_t kLagMsLargest = 86'400'000;

Result<> set_reads(Pool& pool, const std::string& way) {
  TRY_IN(pool.reads, parse_reads(way), "--reads");
  pool.servers.lag_max = pool.reads == client::ReadFrom::primary ? 0us : kDefaultLagMax;
  return {};
}

// USER,USER...
Result<> set_readers(Pool& pool, const std::string& text) {
  if (pool.reads == client::ReadFrom::primary)
    return fail("--reads-for belongs behind --reads replica, prefer-replica or nearest");
  for (const auto name : std::views::split(text, ','))
    pool.readers.emplace_back(name.begin(), name.end());
  if (text.empty() || std::ranges::count(pool.readers, "") > 0)
    return fail("--reads-for: a name is empty");
  return {};
}

Result<> set_zone(Pool& pool, const std::string& name) {
  pool.servers.zone = name;
  return {};
}

Result<> set_slots(Pool& pool, const std::string& text) {
  client::Deployment& servers = pool.servers;
  const auto slots = parse_unsigned(text);
  if (slots != topology::Placement::kCodisSlots && slots != topology::Placement::kClusterSlots)
    return fail(fmt::format("--slots {}: expected 1024, as Codis has them, or 16384", text));
  if (servers.is_cluster || servers.has_prefixes() || servers.login.database != 0)
    return fail("--slots: not with a cluster, with --prefix, or with a database other than 0");
  servers.slots = static_cast<std::uint32_t>(*slots);
  servers.placement = nullptr;
  return {};
}

Result<> set_lag(Pool& pool, const std::string& text) {
  const auto ms = parse_int(text);
  if (!ms || *ms < 0 || *ms > kLagMsLargest)
    return fail(fmt::format("--max-lag {}: expected a number from 0 to {}", text, kLagMsLargest));
  if (pool.reads == client::ReadFrom::primary)
    return fail("--max-lag belongs behind --reads replica, prefer-replica or nearest");
  pool.servers.lag_max = *ms * 1ms;
  return {};
}

// ADDRESS,ADDRESS...
Result<> set_order(Pool& pool, const std::string& text) {
  TRY_IN(const client::Deployment named, client::parse_url("redis://" + text), "--prefer");
  pool.servers.order = named.origins[0].servers;
  return {};
}

// KEYS:BYTES
Result<> set_hot(Pool& pool, const std::string& text) {
  const std::size_t colon = text.find(':');
  const auto keys = parse_unsigned(Bytes(text).substr(0, colon));
  const auto bytes =
      colon == text.npos ? std::nullopt : parse_memory(Bytes(text).substr(colon + 1));
  if (!keys || *keys == 0 || !bytes || *bytes <= 0)
    return fail(fmt::format("--hot-keys {}: expected KEYS:BYTES, such as 100:10mb", text));
  pool.hot = {.keys = *keys, .bytes = static_cast<std::size_t>(*bytes)};
  return {};
}

// The servers of a pool share what a connection begins with.
Result<> add_prefix(Pool& pool, const std::string& prefix, const std::string& url) {
  client::Deployment& servers = pool.servers;
  TRY_IN(client::Deployment more, client::parse_url(url), "--prefix " + prefix);
  if (prefix.empty()) return fail("--prefix: it is empty; the URL of --listen has the other keys");
  if (more.is_cluster || servers.is_cluster)
    return fail(fmt::format("--prefix {}: a cluster cannot share a --listen with others", prefix));
  if (!client::have_same_login(more, servers))
    return fail(
        fmt::format("--prefix {}: user, password and database must be those of --listen", prefix));
  if (servers.placement == nullptr)
    servers.placement = std::make_shared<const topology::Placement>(
        topology::Placement::modula(topology::Hash::crc16, {{.name = "all"}}));
  for (const auto& each : servers.placement->prefixes())
    if (each.text == prefix) return fail(fmt::format("--prefix {}: it is there twice", prefix));
  servers.placement = std::make_shared<const topology::Placement>(servers.placement->with_prefix(
      {.text = prefix, .member = static_cast<std::uint32_t>(servers.origins.size())}));
  servers.origins.push_back(std::move(more.origins[0]));
  return {};
}

}  // namespace

Result<std::size_t> take_listener_option(Pool& pool, std::span<const std::string> words) {
  const std::string& option = words[0];
  if (option == "--read-own-writes") {
    pool.reads_own_writes = true;
    return 1;
  }
  if (option == "--prefix") {
    if (words.size() < 3) return fail("--prefix needs a prefix and a URL");
    TRY_DO(add_prefix(pool, words[1], words[2]));
    return 3;
  }
  using Set = Result<> (*)(Pool&, const std::string&);
  static constexpr std::pair<std::string_view, Set> kWithValue[] = {
      {"--hot-keys", set_hot}, {"--max-lag", set_lag},       {"--prefer", set_order},
      {"--reads", set_reads},  {"--reads-for", set_readers}, {"--slots", set_slots},
      {"--zone", set_zone}};
  for (const auto& [name, set] : kWithValue) {
    if (name != option) continue;
    if (words.size() < 2) return fail(option + " needs a value");
    TRY_DO(set(pool, words[1]));
    return 2;
  }
  return 0;
}

Result<> complete_listener(Pool& pool) {
  client::Deployment& servers = pool.servers;
  servers.login.asks_for_zone = !servers.zone.empty();
  const bool may_have_replicas =
      servers.is_cluster || std::ranges::any_of(servers.origins, [](const client::Origin& origin) {
        return !origin.sentinel_group.empty() || origin.servers.size() > 1;
      });
  if (pool.reads != client::ReadFrom::primary && !may_have_replicas)
    return fail(fmt::format("--reads: the servers of {} have no replicas", pool.name));
  if (!pool.reads_own_writes) return {};
  if (pool.reads != client::ReadFrom::replica && pool.reads != client::ReadFrom::nearest)
    return fail("--read-own-writes belongs to --reads prefer-replica or nearest");
  if (servers.lag_max == 0us)
    return fail("--read-own-writes needs a --max-lag: only then the replicas are watched");
  return {};
}

}  // namespace banyan::proxy
