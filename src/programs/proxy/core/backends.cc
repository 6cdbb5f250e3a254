#include "programs/proxy/core/backends.h"

#include <algorithm>

namespace banyan::proxy {
namespace {

constexpr Duration kKept = 60s, kUsualSearch = 3s;
constexpr const char* kPing = "*1\r\n$4\r\nPING\r\n";
// The replies to the Router's own requests must fit, however low the limit for clients is.
constexpr std::size_t kLargeReply = 4UL * 1024 * 1024;

// Returns whether the deployment can have servers that its URLs do not name.
bool has_unnamed_servers(const client::Deployment& servers) {
  const auto is_watched = [](const auto& origin) { return !origin.sentinel_group.empty(); };
  return servers.has_slots() || std::ranges::any_of(servers.origins, is_watched);
}

}  // namespace

Backends::Backends(Loop& loop, std::shared_ptr<const Pool> pool, std::uint64_t seed,
                   const Operation& operation, ServerLog& log, Topologies& topologies)
    : loop_(loop),
      log_(log),
      topologies_(topologies),
      pool_(std::move(pool)),
      searching_since_(loop.now()),
      rng_(seed) {
  if (operation.reply_max != 0)
    reply_bound_ = {std::max(operation.reply_max, kLargeReply), operation.too_large()};
  else
    reply_bound_ = {std::max(operation.memory_max, kLargeReply),
                    "-LIMIT the reply is larger than --max-memory; the command has run\r\n"};
  counters.servers.resize(server_names(*pool_).size());
}

Access Backends::first_access() const {
  return {.database = pool_->servers.login.database, .pin = pool_->pin_of("default")};
}

Backend& Backends::find(const Access& access) {
  std::unique_ptr<Backend>& backend = backends_[access];
  if (backend == nullptr) backend = make_backend(access);
  return *backend;
}

std::unique_ptr<Backend> Backends::make_backend(const Access& access) {
  share_topology();
  client::Deployment deployment = pool_->servers;
  deployment.known = topologies_.find(pool_->servers);
  deployment.login.protocol = access.protocol;
  deployment.login.database = access.database;
  deployment.login.reply_bound = reply_bound_;
  deployment.has_outcome_codes = pool_->has_outcome_codes;
  deployment.tracking = access.tracking;
  deployment.durability = access.durability;
  if (access.has_own_login()) {
    deployment.login.user = access.user;
    deployment.login.password = access.password;
    deployment.login.has_empty_password = access.password.empty();
  }
  std::size_t first_origin = 0;
  if (!access.pin.empty() && deployment.placement != nullptr) {
    first_origin = std::exchange(deployment.placement, nullptr)->member_of(access.pin);
    deployment.origins = {pool_->servers.origins[first_origin]};
  }
  // Sharded groups do not forward messages to each other, and a transaction or a script may
  // publish. The channels of a pinned client must therefore be on the shard of its keys.
  if (!access.pin.empty() && deployment.slots != 0)
    deployment.channel_slot = topology::slot_of(access.pin, deployment.slots);
  auto backend = std::make_unique<Backend>(loop_, deployment, rng_.next());
  backend->first_origin = first_origin;
  backend->splits = pool_->is_non_atomic && access.pin.empty() && !backend->router.has_one_group();
  backend->unused_since = loop_.now();
  backend->router.flush_with(unflushed_);
  const bool is_of_pool =
      !access.has_own_login() && access.is_shared() && access.database == first_access().database;
  backend->router.set_observer([this, &router = backend->router, is_of_pool](const auto& event) {
    on_event(router, event, is_of_pool);
  });
  for (const Address& server : ejected_) backend->router.set_ejected(server, true);
  if (!access.pin.empty() && deployment.has_slots())
    backend->prefix = std::make_unique<KeyPrefix>(access.pin);
  if (pool_->hot.keys > 0 && access.is_shared()) {
    backend->hot = std::make_unique<HotValues>(loop_, deployment, rng_.next(), pool_->hot);
    backend->hot->flush_with(unflushed_);
  }
  return backend;
}

// One Router speaks for all that have the same servers. A pinned backend of a ring has only one.
void Backends::share_topology() {
  const client::Deployment& servers = pool_->servers;
  if (!has_unnamed_servers(servers)) return;
  std::set<std::size_t> heard;
  for (const auto& [access, backend] : backends_) {
    if (backend == nullptr || heard.contains(backend->first_origin)) continue;
    const topology::KnownTopology known = backend->router.discovery().known();
    if (known.empty()) continue;
    topologies_.update(servers, known);
    const auto has_primary = [](const auto& group) { return group.primary != Address(); };
    if (std::ranges::all_of(known.watched, has_primary)) heard.insert(backend->first_origin);
  }
}

bool Backends::knows_all_servers() {
  share_topology();
  const client::Deployment& servers = pool_->servers;
  const topology::KnownTopology known = topologies_.find(servers);
  const auto is_watched = [](const auto& origin) { return !origin.sentinel_group.empty(); };
  return (!servers.has_slots() || !known.members.empty()) &&
         std::ssize(known.watched) >= std::ranges::count_if(servers.origins, is_watched);
}

void Backends::on_event(const client::Router& from, const client::ServerEvent& event,
                        bool is_of_pool) {
  using Kind = client::ServerEvent::Kind;
  const bool is_ejected = event.kind == Kind::ejected;
  if (log_.note(pool_->name, event, is_of_pool, loop_.now())) {
    if (event.kind == Kind::lost) ++counters.usage.servers_lost;
    if (is_ejected) ++counters.usage.servers_ejected;
    if (event.kind == Kind::replaced) ++counters.usage.primaries_replaced;
  }
  if (!is_ejected && event.kind != Kind::put_back) return;
  std::erase(ejected_, event.server);
  if (is_ejected) ejected_.push_back(event.server);
  for (const auto& [access, backend] : backends_) {
    if (&backend->router != &from) backend->router.set_ejected(event.server, is_ejected);
    backend->channels.follow_soon();
  }
}

std::string Backends::link_errors() {
  std::vector<client::Router*> routers = {&find(first_access()).router};
  // If only clients can log in, only their Routers know the members of a cluster.
  for (const auto& [access, backend] : backends_)
    if (access.has_own_login() && routers.size() == 1) routers.push_back(&backend->router);
  return log_.review(pool_->name, routers, loop_.now());
}

// Only failed requests get a server ejected. A worker whose clients are all subscribers sends none,
// so it sends a PING to the servers that have not confirmed their channels.
void Backends::test_servers_of_channels(Backend& backend) {
  if (pool_->servers.ejection.failures == 0) return;
  for (const client::Place place : backend.channels.incomplete_places()) {
    client::Command ping{.bytes = kPing, .place = place, .is_readonly = true};
    if (pool_->timeout > 0us) ping.timeout = pool_->timeout;
    backend.router.start(std::move(ping), ignored_answer_);
  }
}

Backend& Backends::begin(const Access& access) {
  const auto found = backends_.find(access);
  if (found != backends_.end() && !found->second->is_accepted && found->second->sessions == 0 &&
      found->second->router.is_idle() && found->second->channels.is_idle())
    backends_.erase(found);
  return find(access);
}

Channels& Backends::channels(const Access& access) {
  Access plain = first_access();
  plain.user = access.user;
  plain.password = access.password;
  plain.pin = access.pin;
  return find(plain).channels;
}

void Backends::start() {
  if (pool_->connects_early)
    connect();
  else if (has_unnamed_servers(pool_->servers))
    find(first_access()).router.flush();
}

void Backends::connect() {
  client::Router& router = find(first_access()).router;
  for (const client::Place place : router.all_places())
    router.start({.bytes = kPing, .place = place, .is_readonly = true}, ignored_answer_);
  router.flush();
}

void Backends::change(std::shared_ptr<const Pool> pool, bool keeps_servers) {
  share_topology();
  pool_ = std::move(pool);
  if (keeps_servers) return;
  searching_since_ = loop_.now();
  for (auto& [access, backend] : backends_) {
    backend->is_replaced = true;
    replaced_.push_back(std::move(backend));
  }
  backends_.clear();
  ejected_.clear();
  counters.servers.assign(server_names(*pool_).size(), {});
}

void Backends::forget_unused() {
  const Instant now = loop_.now();
  if (const bool knows = knows_all_servers(); knows || now >= searching_since_ + kUsualSearch)
    log_.note_knowledge(pool_->name, knows);
  for (const auto& [access, backend] : backends_) {
    backend->channels.tidy_up();
    test_servers_of_channels(*backend);
  }
  for (const auto& backend : replaced_) backend->channels.tidy_up();
  std::erase_if(replaced_, [](const auto& backend) { return is_free(*backend); });
  std::erase_if(backends_, [&](const auto& each) {
    Backend& backend = *each.second;
    if (!is_free(backend)) backend.unused_since = now;
    const Duration kept = each.first.is_shared() ? kKept : 0us;  // no other client will need it
    if (backend.unused_since + kept >= now || each.first == first_access()) return false;
    keep_traffic_of(backend);
    return true;
  });
}

void Backends::forget_refused() {
  for (const Access& access : std::exchange(refused_, {})) {
    const auto found = backends_.find(access);
    if (found == backends_.end() || !is_free(*found->second)) continue;
    keep_traffic_of(*found->second);
    backends_.erase(found);
  }
}

void Backends::keep_traffic_of(const Backend& backend) {
  std::vector<client::Traffic> traffic(counters.servers.size());
  backend.router.add_traffic(std::span(traffic).subspan(backend.first_origin));
  for (std::size_t i = 0; i < traffic.size(); ++i) {
    traffic[i].connections = 0;  // they close with the backend
    counters.servers[i] += traffic[i];
  }
}

bool Backends::is_idle() const {
  return std::ranges::all_of(backends_, [](const auto& each) { return is_free(*each.second); }) &&
         std::ranges::all_of(replaced_, [](const auto& backend) { return is_free(*backend); });
}

void Backends::add_counters(PoolCounters& sum) const {
  sum += counters;
  for (const auto& [access, backend] : backends_) {
    sum.client_connections += static_cast<std::int64_t>(backend->sessions);
    backend->router.add_traffic(std::span(sum.servers).subspan(backend->first_origin));
  }
  for (const auto& backend : replaced_)
    sum.client_connections += static_cast<std::int64_t>(backend->sessions);
}

}  // namespace banyan::proxy
