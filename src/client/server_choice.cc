#include "client/server_choice.h"

#include <algorithm>

namespace banyan::client {

namespace {

constexpr Duration kAvoidedAfterRefusal = 500ms;

}  // namespace

Server* ServerChoice::choose(const Request& request) {
  if (request.only != nullptr) return request.only;
  if (request.target != nullptr) return request.target;
  Group* const group = groups_.find(request.command.place);
  if (group == nullptr) {
    if (ClusterFollower* const cluster = discovery_.cluster()) cluster->refresh();
    return nullptr;
  }
  if (request.command.from != ReadFrom::primary) {
    Server* const replica = choose_replica(*group, request.command);
    if (replica != nullptr || request.command.from == ReadFrom::only_replica) return replica;
  }
  // A primary that was unreachable may have been replaced, so wait for the Sentinels' report.
  if (group->is_in_doubt && group->sentinels != nullptr) return nullptr;
  return group->primary;
}

// Prefers replicas by the configured order, then by the client's zone, and picks one of the best at
// random. The zone of a server is known only after the client has connected to it.
Server* ServerChoice::choose_replica(Group& group, const Command& command) {
  const Instant now = loop_.now();
  const Duration lag_max = deployment_.lag_max;
  const std::vector<Address>& order = deployment_.order;
  std::vector<Server*> chosen;
  std::pair<std::ptrdiff_t, bool> best(PTRDIFF_MAX, true);
  const auto add = [&](Server* server) {
    const bool has_refused =
        server->failed_at != Instant() && server->failed_at + kAvoidedAfterRefusal > now;
    if (server->is_backing_off() || server->is_silent || has_refused) return;
    const bool is_far = !server->zone().empty() && server->zone() != deployment_.zone;
    const std::pair rank(std::ranges::find(order, server->address()) - order.begin(), is_far);
    if (rank < best) chosen.clear();
    best = std::min(best, rank);
    if (rank == best) chosen.push_back(server);
  };
  for (Server* server : group.replicas) {
    if (server->is_unproven)
      discovery_.on_wanted(group, *server);
    else if (server->current_as_of >= command.as_of &&
             (lag_max == 0us || server->current_as_of + lag_max >= now))
      add(server);
  }
  if (command.from == ReadFrom::nearest && group.primary != nullptr && !group.is_in_doubt)
    add(group.primary);
  return chosen.empty() ? nullptr : chosen[rng_.below(chosen.size())];
}

bool ServerChoice::may_wait(const Request& request, const Server* server) const {
  if (request.only != nullptr) return false;
  if (request.command.is_resumable) return server == nullptr || !server->has_refused();
  const Group* const group =
      server == nullptr ? groups_.find(request.command.place) : server->group;
  return group == nullptr ? deployment_.has_slots() : group->has_alternatives;
}

bool ServerChoice::has_missed_write(const Request& request, const Server& from) const {
  if (!request.command.is_readonly || deployment_.is_cluster) return false;
  const Group* const group = groups_.find(request.command.place);
  return group != nullptr && (group->is_in_doubt || group->primary != &from);
}

}  // namespace banyan::client
