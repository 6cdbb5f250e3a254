#include "programs/proxy/core/backends.h"

#include <algorithm>

namespace banyan::proxy {
namespace {

constexpr Duration kKept = 60s;
// What the Router asks for itself has to pass, whatever clients may get.
constexpr std::size_t kLargeReply = 4UL * 1024 * 1024;

}  // namespace

Backends::Backends(Loop& loop, std::shared_ptr<const Pool> pool, std::uint64_t seed,
                   const Operation& operation)
    : loop_(loop), pool_(std::move(pool)), rng_(seed) {
  if (operation.reply_max != 0)
    reply_bound_ = {std::max(operation.reply_max, kLargeReply), operation.too_large()};
  counters.servers.resize(server_names(*pool_).size());
}

Access Backends::first_access() const { return {.database = pool_->servers.login.database}; }

Backend& Backends::find(const Access& access) {
  std::unique_ptr<Backend>& backend = backends_[access];
  if (backend == nullptr) {
    client::Deployment deployment = pool_->servers;
    deployment.login.protocol = access.protocol;
    deployment.login.database = access.database;
    deployment.login.reply_bound = reply_bound_;
    deployment.tracking = access.tracking;
    deployment.durability = access.durability;
    if (!access.password.empty()) {
      deployment.login.user = access.user;
      deployment.login.password = access.password;
    }
    backend = std::make_unique<Backend>(loop_, deployment, rng_.next());
    backend->unused_since = loop_.now();
    if (pool_->hot.keys > 0 && access.is_shared())
      backend->hot = std::make_unique<HotValues>(loop_, deployment, rng_.next(), pool_->hot);
  }
  return *backend;
}

Backend& Backends::begin(const Access& access) {
  const auto found = backends_.find(access);
  if (found != backends_.end() && !found->second->is_proven && found->second->sessions == 0 &&
      found->second->router.is_idle() && found->second->channels.is_idle())
    backends_.erase(found);
  return find(access);
}

Channels& Backends::channels(const Access& access) {
  Access plain = first_access();
  plain.user = access.user;
  plain.password = access.password;
  return find(plain).channels;
}

void Backends::connect() {
  client::Router& router = find(first_access()).router;
  for (const client::Place place : router.all_places())
    router.start({.bytes = "*1\r\n$4\r\nPING\r\n", .place = place, .is_readonly = true}, unheard_);
  router.flush();
}

void Backends::change(std::shared_ptr<const Pool> pool, bool keeps_servers) {
  pool_ = std::move(pool);
  if (keeps_servers) return;
  for (auto& [access, backend] : backends_) {
    backend->is_replaced = true;
    replaced_.push_back(std::move(backend));
  }
  backends_.clear();
  counters.servers.assign(server_names(*pool_).size(), {});
}

void Backends::forget_unused() {
  const Instant now = loop_.now();
  for (const auto& [access, backend] : backends_) backend->channels.tidy_up();
  for (const auto& backend : replaced_) backend->channels.tidy_up();
  std::erase_if(replaced_, [](const auto& backend) { return is_free(*backend); });
  std::erase_if(backends_, [&](const auto& each) {
    Backend& backend = *each.second;
    if (!is_free(backend)) backend.unused_since = now;
    const Duration kept = each.first.is_shared() ? kKept : 0us;  // no other client will need it
    if (backend.unused_since + kept >= now || each.first == first_access()) return false;
    std::vector<client::Traffic> traffic(counters.servers.size());
    backend.router.add_traffic(traffic);
    for (std::size_t i = 0; i < traffic.size(); ++i) {
      traffic[i].connections = 0;  // they end here
      counters.servers[i] += traffic[i];
    }
    return true;
  });
}

bool Backends::is_idle() const {
  return std::ranges::all_of(backends_, [](const auto& each) { return is_free(*each.second); }) &&
         std::ranges::all_of(replaced_, [](const auto& backend) { return is_free(*backend); });
}

void Backends::add_counters(PoolCounters& sum) const {
  sum += counters;
  for (const auto& [access, backend] : backends_) {
    sum.client_connections += static_cast<std::int64_t>(backend->sessions);
    backend->router.add_traffic(sum.servers);
  }
  for (const auto& backend : replaced_)
    sum.client_connections += static_cast<std::int64_t>(backend->sessions);
}

}  // namespace banyan::proxy
