#include "client/router.h"

#include "base/link_error.h"
#include "topology/keyspace_events.h"

namespace banyan::client {

Router::Router(Loop& loop, Deployment deployment, std::uint64_t seed)
    : loop_(loop),
      deployment_(std::move(deployment)),
      rng_(seed),
      servers_({.loop = loop, .rng = rng_, .owner = *this}, deployment_),
      groups_(deployment_),
      discovery_(loop, deployment_, rng_, servers_, groups_, *this),
      traffic_(deployment_, groups_),
      ring_(loop, deployment_, groups_, traffic_, *this),
      dispatcher_({.loop = loop,
                   .deployment = deployment_,
                   .rng = rng_,
                   .tracker = tracker_,
                   .events = events_,
                   .servers = servers_,
                   .groups = groups_,
                   .discovery = discovery_,
                   .traffic = traffic_,
                   .ring = ring_,
                   .sessions = sessions_,
                   .requests = requests_,
                   .detours = detours_}) {
  discovery_.start();
}

Router::~Router() = default;

// ---- Where a key is.

Place Router::place_of(Bytes key) const {
  if (deployment_.is_cluster) return topology::cluster_slot(key);
  if (deployment_.slots != 0) return topology::slot_of(key, deployment_.slots);
  return deployment_.placement == nullptr ? 0 : ring_.place_of(key, requests_.last_number() + 1);
}

// With a SlotMap, the messages of all channels go through its first group, since slots move.
Place Router::place_of_channel(Bytes channel) const {
  return deployment_.slots == 0 ? place_of(channel)
                                : deployment_.channel_slot.value_or(groups_.place_of_group(0));
}

Place Router::place_of_message(Bytes channel, Bytes text) const {
  if (deployment_.slots != 0 && !deployment_.channel_slot)
    if (const std::optional<Bytes> key = topology::key_of_event(channel, text))
      return place_of(*key);
  return place_of_channel(channel);
}

std::vector<Place> Router::all_places() const {
  std::vector<Place> places = groups_.all_places();
  std::erase_if(places, [this](Place place) { return ring_.is_ejected(place); });
  return places;
}

std::optional<Address> Router::primary_at(Place place) const {
  if (discovery_.lacks_slot_map()) return std::nullopt;
  return groups_.primary_at(place);
}

std::optional<Address> Router::watch_primary_at(Place place) const {
  std::optional<Address> address = primary_at(place);
  if (address) groups_.find(place)->primary->is_used = true;
  return address;
}

// ---- The state of the links.

std::vector<Router::Peer> Router::peers() const {
  std::vector<Peer> all;
  for (const auto& group : groups_.all()) {
    if (group->is_retired) continue;
    const std::string& name = group->sentinels ? group->sentinels->group() : group->name;
    if (group->primary != nullptr) all.push_back({group->primary, name});
    for (Server* const replica : group->replicas) all.push_back({replica, name});
    if (group->sentinels == nullptr) continue;
    for (Server* const sentinel : group->sentinels->named()) all.push_back({sentinel, name});
  }
  if (std::ranges::all_of(all, [](const Peer& peer) { return peer.server->is_sentinel; }) ||
      discovery_.lacks_slot_map())
    for (Server* const server : servers_.data_servers()) all.push_back({server, ""});
  return all;
}

// Sentinels are asked regularly in any case. In a ring that ejects servers, a failed PING would
// count towards an ejection.
void Router::try_again(Server& server) {
  if (server.is_sentinel || server.is_backing_off() || deployment_.ejection.failures > 0) return;
  server.has_answered = false;
  ask(server, {{"PING"}}, [](const auto&) {});
}

// A connection without a greeting is open before the server has said anything.
void Router::report_loss(Server& server, const Link& link, bool had_requests, const Error& cause) {
  using Kind = ServerEvent::Kind;
  server.has_answered = false;
  if (server.is_reachable()) return;
  const bool is_mute = link.is_hung_up() && (had_requests || !link.was_open());
  const std::string text = is_mute ? closed_before_reply(cause.text()) : cause.describe();
  if (!link.was_open() && cause.code() == Errc::custom)  // without the name of the command
    events_.report(Kind::refused, server, text.substr(text.find(' ') + 1));
  else if (!link.was_open())
    events_.report(Kind::lost, server, text);
  else if (is_mute || (cause.code() == Errc::corrupt && had_requests))
    events_.report(Kind::refused, server, text);
}

// ---- Callbacks from the parts.

void Router::on_route_changed() {
  detours_.add();
  on_route_changed_();
}

void Router::on_reachable(Server& server) {
  traffic_.count_connect(server);
  discovery_.on_reachable(server);
}

void Router::on_lost(Server& server, Link& link, std::vector<Link::Lost> lost, const Error& cause) {
  sessions_.on_link_lost(link);
  discovery_.on_lost(server, link, !lost.empty());
  traffic_.count_loss(server, link, cause);
  report_loss(server, link, !lost.empty(), cause);
  ring_.on_failure(server);
  for (const Link::Lost& each : lost) dispatcher_.settle(each, cause);
  // If every server refuses this login, waiting for another one would not help.
  if (server.has_refused() && servers_.have_all_refused())
    dispatcher_.reject_parked(server, server.last_error());
}

void Router::on_renewed(Server& server) {
  dispatcher_.protect_order(server);
  dispatcher_.close_retired(server);
}

void Router::ask_within(Duration timeout, Server& server, const std::vector<Words>& commands,
                        OnAnswers on_answers) {
  dispatcher_.ask(timeout, server, commands, std::move(on_answers));
}

}  // namespace banyan::client
