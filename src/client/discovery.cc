#include "client/discovery.h"

#include <algorithm>

#include "base/check.h"

namespace banyan::client {
namespace {

constexpr Duration kUrgentTick = 20ms, kTick = 1s;

}  // namespace

Discovery::Discovery(Loop& loop, const Deployment& deployment, Rng& rng, ServerSet& servers,
                     GroupTable& groups, TopologyOwner& owner)
    : loop_(loop),
      deployment_(deployment),
      rng_(rng),
      servers_(servers),
      groups_(groups),
      owner_(owner),
      tick_(loop, [this] { tick(); }),
      heartbeat_(loop, deployment, servers, tick_, owner),
      roles_(loop, servers, tick_, owner),
      search_(loop, deployment, servers, groups, roles_, owner) {}

void Discovery::start() {
  CHECK(!deployment_.origins.empty());
  CHECK(groups_.size() == 0 && !cluster_);
  if (deployment_.is_cluster) {
    cluster_.emplace(loop_, rng_, servers_, groups_, roles_, owner_);
    for (const Address& seed : deployment_.origins[0].servers) cluster_->add_seed(seed);
    // While the URL is still right, the first question goes to its nodes, as in the first Router.
    if (std::ranges::all_of(deployment_.origins[0].servers, [this](const Address& seed) {
          return std::ranges::count(deployment_.known.members, seed) > 0;
        }))
      cluster_->refresh();
  } else {
    for (const Origin& origin : deployment_.origins) search_.add_group(origin);
  }
  // Both followers ask any server in the set while they have no map.
  for (const Address& member : deployment_.known.members) servers_.data_server_at(member);
  if (deployment_.slots != 0)
    slot_map_.emplace(loop_, rng_.next(), servers_, groups_, search_, tick_, owner_).poll();
  if (deployment_.has_sites()) homes_.emplace(loop_, deployment_, groups_, owner_).poll();
  const bool may_change = deployment_.has_slots() || !deployment_.tracking.empty() ||
                          std::ranges::any_of(groups_.all(), &Group::has_alternatives);
  if (!may_change) return;
  heartbeat_.start();
  tick();
}

KnownTopology Discovery::known() const {
  // A Router that is cut off must not replace the knowledge of the others with its own.
  const bool has_current_map =
      (cluster_ && cluster_->has_recent_map()) || (slot_map_ && slot_map_->has_recent_map());
  KnownTopology known;
  for (const auto& group : groups_.all()) {
    if (group->is_retired) continue;
    // Without a login, no server confirms that it is the primary. The Sentinels may still answer.
    if (group->primary == nullptr) {
      if (group->sentinels != nullptr && !group->sentinels->learned().empty())
        known.watched.push_back({group->sentinels->identity(), {}, 0, group->sentinels->learned()});
      continue;
    }
    if (group->sentinels != nullptr && !group->is_in_doubt)
      known.watched.push_back({group->sentinels->identity(), group->primary->address(),
                               group->epoch, group->sentinels->learned()});
    if (!has_current_map) continue;
    known.members.push_back(group->primary->address());
    for (const Server* const replica : group->replicas) known.members.push_back(replica->address());
  }
  return known;
}

void Discovery::on_reachable(const Server& server) {
  Group* const group = server.group;
  if (group == nullptr || group->primary != &server || group->sentinels != nullptr) return;
  group->is_in_doubt = false;
  owner_.on_route_available();
}

void Discovery::on_lost(Server& server, const Link& link, bool had_requests) {
  server.is_unproven = true;
  server.current_as_of = {};
  Group* const group = server.group;
  // An idle connection can close for harmless reasons, which alone is no cause for doubt. If there
  // are Sentinels or other cluster nodes, they are asked anyway, because they know more.
  if (group != nullptr && group->primary == &server &&
      (had_requests || !link.was_open() || group->sentinels != nullptr || cluster_))
    roles_.doubt(*group);
}

void Discovery::tick() {
  const Instant now = loop_.now();
  bool is_urgent = roles_.has_replaced();
  roles_.close_replaced(now);
  for (std::size_t i = 0; i < groups_.size(); ++i) {
    Group& group = groups_.at(i);
    if (group.is_retired) continue;
    is_urgent = is_urgent || group.is_unsettled();
    search_.poll(group);
  }
  // If all servers refuse the login, no failover will help, so there is no need to poll quickly.
  if (is_urgent && !servers_.data_servers().empty() && servers_.have_all_refused())
    is_urgent = false;
  if (cluster_ && is_urgent)
    cluster_->refresh_urgently();
  else if (cluster_ && (!deployment_.tracking.empty() || cluster_->is_stale(now)))
    cluster_->refresh();
  servers_.flush();
  Duration pause = is_urgent ? kUrgentTick : kTick;
  if (deployment_.lag_max > 0us)
    pause = std::min(pause, std::max(deployment_.lag_max / 4, kUrgentTick));
  tick_.ring_by(now + pause);
}

}  // namespace banyan::client
