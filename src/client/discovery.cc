#include "client/discovery.h"

#include <algorithm>

#include "base/check.h"

namespace banyan::client {
namespace {

constexpr Duration kUrgentTick = 20ms, kTick = 1s;
constexpr Duration kDeadAfter = 3s;  // without an answer, a connection that tracks keys is dead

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
      roles_(loop, servers, tick_, owner),
      search_(loop, deployment, servers, groups, roles_, owner) {}

void Discovery::start() {
  CHECK(!deployment_.origins.empty());
  CHECK(groups_.size() == 0 && !cluster_);
  if (deployment_.is_cluster) {
    cluster_.emplace(loop_, rng_, servers_, groups_, roles_, owner_);
    for (const Address& seed : deployment_.origins[0].servers) servers_.data_server_at(seed);
  } else {
    for (const Origin& origin : deployment_.origins) search_.add_group(origin);
  }
  if (deployment_.slots != 0)
    slot_map_.emplace(loop_, rng_.next(), servers_, groups_, search_, tick_, owner_).poll();
  const bool may_change = deployment_.has_slots() || !deployment_.tracking.empty() ||
                          std::ranges::any_of(groups_.all(), &Group::has_alternatives);
  if (may_change) tick();
}

void Discovery::on_reachable(const Server& server) {
  Group* const group = server.group;
  if (group == nullptr || group->primary != &server || group->sentinels != nullptr) return;
  group->is_in_doubt = false;
  owner_.on_route_available();
}

void Discovery::on_lost(const Server& server, const Link& link, bool had_requests) {
  Group* const group = server.group;
  // An idle connection may end for reasons of its own, but Sentinels know more.
  if (group != nullptr && group->primary == &server &&
      (had_requests || !link.was_open() || group->sentinels != nullptr))
    roles_.doubt(*group);
}

void Discovery::tick() {
  const Instant now = loop_.now();
  bool is_urgent = roles_.has_replaced();
  roles_.close_replaced(now);
  for (std::size_t i = 0; i < groups_.size(); ++i) {
    Group& group = groups_.at(i);
    if (group.is_retired) continue;
    is_urgent = is_urgent || group.is_in_doubt;
    search_.poll(group);
  }
  const bool tracks = !deployment_.tracking.empty();
  if (tracks) look_for_dead_connections();
  if (cluster_ && (is_urgent || tracks || cluster_->is_stale(now))) cluster_->refresh();
  servers_.flush();
  Duration pause = is_urgent ? kUrgentTick : kTick;
  if (deployment_.lag_max > 0us)
    pause = std::min(pause, std::max(deployment_.lag_max / 4, kUrgentTick));
  tick_.ring_by(now + pause);
}

// A client with a cache may send nothing for a long time. Without a PING it would not notice that
// invalidations have stopped arriving.
void Discovery::look_for_dead_connections() {
  for (Server* server : servers_.data_servers()) {
    if (server->group == nullptr || !server->is_reachable() || server->is_tested) continue;
    server->is_tested = true;
    owner_.ask_within(kDeadAfter, *server, {{"PING"}}, [this, server](const auto& answers) {
      server->is_tested = false;
      if (answers || answers.error().code() != Errc::timed_out) return;
      server->renew();
      owner_.on_tracking_lost();  // requests under way may keep the old connection for a while
      owner_.on_renewed(*server);
    });
  }
}

}  // namespace banyan::client
