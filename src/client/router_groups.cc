// How a Router learns which server is the primary of a group, and which group has a slot.
#include <algorithm>
#include <set>
#include <span>

#include "base/check.h"
#include "base/number.h"
#include "client/router.h"

namespace banyan::client {
namespace {

constexpr Duration kUrgentTick = 20ms, kTick = 1s;
constexpr Duration kDeadAfter = 3s;  // without an answer, a connection that tracks keys is dead
constexpr Duration kRefreshPause = 1s, kRefreshPauseAfterFailure = 20ms, kMapAge = 30s;
// A replaced primary that is alive answers what it owes in this time.
constexpr Duration kGrace = 200ms;

// A node in the reply to CLUSTER SLOTS. Its host may be null: that of the node that says it.
std::optional<Address> parse_node(const resp::Value& node, const Address& from) {
  if (node.items.size() < 2 || node.items[0].text == "?") return std::nullopt;
  const std::int64_t port = node.items[1].integer;
  if (port <= 0 || port > UINT16_MAX) return std::nullopt;
  return Address{.host = node.items[0].text.empty() ? from.host : node.items[0].text,
                 .port = static_cast<std::uint16_t>(port),
                 .path = {}};
}

}  // namespace

Router::Router(Loop& loop, Deployment deployment, std::uint64_t seed)
    : loop_(loop),
      deployment_(std::move(deployment)),
      rng_(seed),
      traffic_(deployment_.has_slots() ? 1 : deployment_.origins.size()),
      ejections_(deployment_.ejection, traffic_.size()) {
  CHECK(!deployment_.origins.empty());
  if (deployment_.is_cluster) {
    slots_.resize(topology::Placement::kClusterSlots);
    for (const Address& address : deployment_.origins[0].servers)
      seeds_.push_back(&server_at(address));
  } else {
    for (const Origin& origin : deployment_.origins) make_group(origin);
  }
  if (deployment_.slots != 0) {
    slots_.resize(deployment_.slots);
    leases_ = std::make_unique<SlotLeases>(rng_.next());
    ask_for_map();
  }
  const bool may_change =
      deployment_.has_slots() || !deployment_.tracking.empty() ||
      std::ranges::any_of(groups_, [](const auto& group) { return group->has_alternatives; });
  if (may_change) tick();
}

void Router::make_group(const Origin& origin) {
  Group& group = add_group();
  CHECK(!origin.servers.empty());
  if (!origin.sentinel_group.empty()) {
    std::vector<Server*> sentinels;
    for (const Address& address : origin.servers) {
      std::unique_ptr<Server>& server = servers_["sentinel " + address.to_string()];
      if (server == nullptr)
        server = std::make_unique<Server>(Server::World{loop_, rng_, *this}, address,
                                          deployment_.sentinel_login, std::vector<Words>{});
      sentinels.push_back(server.get());
    }
    group.sentinels = std::make_unique<Sentinels>(
        static_cast<Asker&>(*this), origin.sentinel_group, std::move(sentinels),
        [this, &group](const auto& verdict) { on_verdict(group, verdict); });
    group.sentinels->listen(loop_, deployment_.sentinel_login);
  } else if (origin.servers.size() == 1) {
    group.primary = &server_at(origin.servers[0]);
    group.primary->group = &group;
    return;
  } else {
    set_replicas(group, origin.servers);  // one of them will say that it is the primary
  }
  group.has_alternatives = group.is_in_doubt = true;
}

Group& Router::add_group() { return *groups_.emplace_back(std::make_unique<Group>()); }

Server& Router::server_at(const Address& address) {
  std::unique_ptr<Server>& server = servers_[address.to_string()];
  if (server == nullptr) {
    std::vector<Words> more = deployment_.tracking;
    if (!deployment_.durability.empty()) more.push_back(deployment_.durability);
    // So a node that dies with its first connection has nothing under way. See Link::set_mode().
    if (deployment_.is_cluster) more.push_back({"READWRITE"});
    server = std::make_unique<Server>(Server::World{loop_, rng_, *this}, address, deployment_.login,
                                      std::move(more));
  }
  return *server;
}

// ---- Where a key is.

Place Router::place_of(Bytes key) const {
  if (deployment_.is_cluster) return topology::cluster_slot(key);
  if (deployment_.slots != 0) return topology::slot_of(key, deployment_.slots);
  return deployment_.placement == nullptr ? 0 : place_in_ring(key);
}

Group* Router::group_of(Place place) const {
  if (place < slots_.size()) return slots_[place];
  if (place != kAnywhere) return groups_[place - slots_.size()].get();
  Group* found = nullptr;
  for (const auto& group : groups_) {
    if (group->primary == nullptr || group->is_retired) continue;
    if (!group->is_in_doubt && !group->primary->is_resting()) return group.get();
    found = group.get();
  }
  return found == nullptr && !deployment_.is_cluster ? groups_[0].get() : found;
}

std::vector<Place> Router::all_places() const {
  std::vector<Place> places;
  if (!deployment_.is_cluster) {
    const auto first = static_cast<Place>(slots_.size());
    for (Place place = 0; place < groups_.size(); ++place)
      if (!is_ejected(place) && !groups_[place]->is_retired) places.push_back(first + place);
    return places;
  }
  std::set<const Group*> seen;
  for (Place slot = 0; slot < slots_.size(); ++slot)
    if (slots_[slot] != nullptr && seen.insert(slots_[slot]).second) places.push_back(slot);
  return places;
}

std::pair<std::size_t, unsigned> Router::group_at(Place place) const {
  const Group* const group = group_of(place);
  const auto found = std::ranges::find(groups_, group, [](const auto& g) { return g.get(); });
  return {static_cast<std::size_t>(found - groups_.begin()), group ? group->failovers : 0};
}

std::optional<Address> Router::primary_at(Place place) const {
  if (leases_ != nullptr && !leases_->has_map()) return std::nullopt;
  const Group* const group = group_of(place);
  if (group == nullptr || group->primary == nullptr) return std::nullopt;
  return group->primary->address();
}

bool Router::is_primary(const Address& address) const {
  return std::ranges::any_of(groups_, [&](const auto& group) {
    return group->primary != nullptr && group->primary->address() == address;
  });
}

Server* Router::choose(const Request& request) {
  if (request.only != nullptr) return request.only;
  if (request.target != nullptr) return request.target;
  Group* const group = group_of(request.command.place);
  if (group == nullptr) {
    refresh();
    return nullptr;
  }
  if (request.command.from != ReadFrom::primary) {
    Server* const replica = choose_replica(*group, request.command);
    if (replica != nullptr || request.command.from == ReadFrom::only_replica) return replica;
  }
  // A primary that was away may have been replaced: its Sentinels say so.
  if (group->is_in_doubt && group->sentinels != nullptr) return nullptr;
  return group->primary;
}

// The first in the order that was given; of several, one in the client's zone if there is any.
// Zones are known once a server has been connected to.
Server* Router::choose_replica(const Group& group, const Command& command) {
  const Instant now = loop_.now();
  const Duration lag_max = deployment_.lag_max;
  const std::vector<Address>& order = deployment_.order;
  std::vector<Server*> chosen;
  std::pair<std::ptrdiff_t, bool> best(PTRDIFF_MAX, true);
  const auto add = [&](Server* server) {
    if (server->is_resting()) return;
    const bool is_far = !server->zone().empty() && server->zone() != deployment_.zone;
    const std::pair rank(std::ranges::find(order, server->address()) - order.begin(), is_far);
    if (rank < best) chosen.clear();
    best = std::min(best, rank);
    if (rank == best) chosen.push_back(server);
  };
  for (Server* server : group.replicas)
    if (server->current_as_of >= command.as_of &&
        (lag_max == 0us || server->current_as_of + lag_max >= now))
      add(server);
  if (command.from == ReadFrom::nearest && group.primary != nullptr && !group.is_in_doubt)
    add(group.primary);
  return chosen.empty() ? nullptr : chosen[rng_.below(chosen.size())];
}

bool Router::may_wait(const Request& request, const Server* server) const {
  if (request.only != nullptr) return false;
  const Group* const group = server == nullptr ? group_of(request.command.place) : server->group;
  return group == nullptr ? deployment_.has_slots() : group->has_alternatives;
}

// ---- Which server is the primary.

void Router::on_reachable(Server& server) {
  if (Traffic* const traffic = traffic_of(server)) ++traffic->connects;
  Group* const group = server.group;
  if (group == nullptr || group->primary != &server || group->sentinels != nullptr) return;
  group->is_in_doubt = false;
  resume_parked();
}

// With this login, waiting for another server would not help.
void Router::end_if_all_refuse(const Server& last) {
  for (const auto& [name, server] : servers_)
    if (!server->has_refused() && !name.starts_with("sentinel ")) return;
  end_waiting(last, last.last_error());
}

void Router::end_waiting(const Server& from, const std::string& reason) {
  for (Request* const request : parked_)
    if (!request->delay().verdict)
      decide(*request, Error(Errc::custom, from.address().to_string() + ": " + reason), false);
}

void Router::doubt(Group& group) {
  if (!group.has_alternatives || group.is_retired || std::exchange(group.is_in_doubt, true)) return;
  tick_at(loop_.now());
}

void Router::tick_at(Instant when) {
  if (when >= tick_time_) return;
  loop_.cancel(tick_);
  tick_time_ = when;
  tick_ = loop_.call_at(when, [this] { tick(); });
}

void Router::tick() {
  tick_time_ = Instant::max();
  const Instant now = loop_.now();
  bool is_urgent = !replaced_.empty();
  std::vector<Server*> due;
  std::erase_if(replaced_, [&](const auto& each) {
    if (each.second > now) return false;
    due.push_back(each.first);
    return true;
  });
  for (Server* server : due) server->close_silent(Error(Errc::closed, "it was replaced"));
  for (std::size_t i = 0; i < groups_.size(); ++i) {
    Group& group = *groups_[i];
    if (group.is_retired) continue;
    is_urgent = is_urgent || group.is_in_doubt;
    const bool measures = deployment_.lag_max > 0us;
    if (group.is_in_doubt || measures) ask_roles(group);
    if (group.sentinels != nullptr) group.sentinels->ask();
  }
  const bool tracks = !deployment_.tracking.empty();
  if (tracks) look_for_dead_connections();
  if (deployment_.is_cluster && (is_urgent || tracks || now >= last_map_ + kMapAge)) refresh();
  flush();
  Duration pause = is_urgent ? kUrgentTick : kTick;
  if (deployment_.lag_max > 0us)
    pause = std::min(pause, std::max(deployment_.lag_max / 4, kUrgentTick));
  tick_at(now + pause);
}

// A client with a cache may send nothing for long, and has to learn that it hears nothing.
void Router::look_for_dead_connections() {
  for (const auto& [name, each] : servers_) {
    Server& server = *each;
    if (server.group == nullptr || !server.is_reachable() || server.is_tested) continue;
    server.is_tested = true;
    ask(server, {{"PING"}}, kDeadAfter, [this, &server](const auto& answers) {
      server.is_tested = false;
      if (answers || answers.error().code() != Errc::timed_out) return;
      server.renew();
      on_gone();  // what is under way there may keep it for a while
      forget_retired(server);
    });
  }
}

void Router::ask_roles(Group& group) {
  std::vector<Server*> servers = group.replicas;
  if (group.primary != nullptr && group.sentinels == nullptr) servers.push_back(group.primary);
  if (group.primary != nullptr && group.sentinels != nullptr && !group.is_in_doubt)
    servers.push_back(group.primary);
  for (Server* server : servers) {
    if (server->is_resting() || std::exchange(server->is_asked, true)) continue;
    ask(*server, {{"ROLE"}},
        [this, &group, server,
         asked = loop_.now()](const Result<std::vector<resp::Value>>& answers) {
          server->is_asked = false;
          if (answers) on_role(group, *server, asked, answers->front());
        });
  }
}

void Router::on_role(Group& group, Server& server, Instant asked, const resp::Value& role) {
  if (role.items.size() < 2 || group.is_retired) return;
  const bool is_primary = role.items[0].text == "master";
  if (!is_primary) {
    // Without Sentinels or a cluster, nothing else says that it was replaced.
    if (&server == group.primary && group.sentinels == nullptr && !deployment_.is_cluster) {
      group.primary = nullptr;
      group.replicas.push_back(&server);
      doubt(group);
    }
    if (role.items.size() == 5 && role.items[3].text == "connected")
      group.note_replica(server, role.items[4].integer);
    return;
  }
  if (&server == group.primary) {
    if (group.sentinels == nullptr) group.is_in_doubt = false;
    return group.note_primary(asked, role.items[1].integer);
  }
  const bool is_free = group.primary == nullptr || !group.primary->is_reachable();
  const bool may_return = group.sentinels == nullptr || !group.replaced.contains(&server);
  if (group.is_in_doubt && is_free && may_return) set_primary(group, server);
}

void Router::on_verdict(Group& group, const std::optional<Sentinels::Verdict>& verdict) {
  if (group.is_retired) return;
  if (!verdict) {
    // The primary itself knows best.
    if (group.is_in_doubt && group.primary != nullptr) confirm(group, *group.primary, group.epoch);
    return;
  }
  set_replicas(group, verdict->replicas);
  Server& named = server_at(verdict->primary);
  const auto replaced = group.replaced.find(&named);
  if (verdict->epoch < group.epoch ||
      (replaced != group.replaced.end() && replaced->second >= verdict->epoch))
    return;
  if (&named == group.primary && !group.is_in_doubt) {
    group.epoch = verdict->epoch;
  } else {
    confirm(group, named, verdict->epoch);
  }
}

void Router::confirm(Group& group, Server& server, std::uint64_t epoch) {
  ask(server, {{"ROLE"}},
      [this, &group, &server, epoch](const Result<std::vector<resp::Value>>& answers) {
        if (!answers || answers->front().items.empty() || epoch < group.epoch || group.is_retired ||
            answers->front().items[0].text != "master")
          return;
        group.epoch = epoch;
        group.replaced.erase(&server);
        set_primary(group, server);
      });
  flush();
}

void Router::set_primary(Group& group, Server& server) {
  ++detours_;
  Server* const before = std::exchange(group.primary, &server);
  group.is_in_doubt = false;
  if (before != &server) {
    if (group.failovers > 0 || before != nullptr) on_gone();
    if (group.failovers++ > 0) {
      server.renew();
      forget_retired(server);
    }
    if (before != nullptr) {
      group.replaced[before] = group.epoch;
      group.replicas.push_back(before);
      replaced_.emplace_back(before, loop_.now() + kGrace);
      tick_at(loop_.now() + kGrace);
    }
    std::erase(group.replicas, &server);
    group.samples.clear();
    server.group = &group;
  }
  resume_parked();
}

void Router::set_replicas(Group& group, const std::vector<Address>& addresses) {
  group.replicas.clear();
  for (const Address& address : addresses) {
    Server& server = server_at(address);
    const bool leads_another = server.group != nullptr && server.group != &group &&
                               !server.group->is_retired && server.group->primary == &server;
    if (&server == group.primary || leads_another) continue;
    server.group = &group;
    group.replicas.push_back(&server);
  }
}

// ---- Which group has a slot.

bool Router::redirect(Request& request, const Server& from, Bytes error) {
  // "MOVED 3999 127.0.0.1:6381"
  const std::size_t begin = error.find(' ') + 1, end = error.find(' ', begin);
  if (!deployment_.is_cluster || end == Bytes::npos) return false;
  const auto slot = parse_unsigned(error.substr(begin, end - begin));
  const auto address = parse_endpoint(error.substr(end + 1), from.address());
  if (!slot || *slot >= slots_.size() || !address) return false;
  Server& server = server_at(*address);
  if (error.starts_with("ASK")) {
    request.target = &server;
    return true;
  }
  Group* const before = std::exchange(slots_[*slot], &group_led_by(server, {}));
  if (before != nullptr && before != slots_[*slot]) on_gone();
  ++detours_;
  request.command.from = ReadFrom::primary;  // a replica may say so, too
  refresh();
  return true;
}

// A replica that has become a primary takes its group with it, unless the old one leads it still.
Group& Router::group_led_by(Server& server, const std::set<const Server*>& primaries) {
  Group* const group = server.group;
  if (group != nullptr && group->primary == &server) return *group;
  if (group != nullptr && !primaries.contains(group->primary) &&
      (!primaries.empty() || !group->primary->is_reachable())) {
    set_primary(*group, server);
    return *group;
  }
  if (group != nullptr) std::erase(group->replicas, &server);
  Group& made = add_group();
  made.has_alternatives = true;
  made.primary = &server;
  server.group = &made;
  return made;
}

void Router::refresh() {
  const Instant now = loop_.now();
  if (!deployment_.is_cluster || is_refreshing_ || now < next_refresh_) return;
  std::vector<Server*> reachable, others;
  for (const auto& [name, server] : servers_)
    if (!server->is_resting())
      (server->is_reachable() ? reachable : others).push_back(server.get());
  const std::vector<Server*>& asked = reachable.empty() ? others : reachable;
  if (asked.empty()) return;
  Server& server = *asked[rng_.below(asked.size())];
  is_refreshing_ = true;
  ask(server, {{"CLUSTER", "SLOTS"}},
      [this, &server](const Result<std::vector<resp::Value>>& answers) {
        is_refreshing_ = false;
        const bool is_known = answers && on_slots(server, answers->front());
        next_refresh_ = loop_.now() + (is_known ? kRefreshPause : kRefreshPauseAfterFailure);
        if (is_known) last_map_ = loop_.now();
        // The user may lack the right to ask, or this is no cluster.
        const std::string text = answers ? answers->front().text : std::string();
        if (last_map_ == Instant() && (text.starts_with("NOPERM") || text.starts_with("ERR")))
          end_waiting(server, text);
      });
}

bool Router::on_slots(const Server& from, const resp::Value& reply) {
  struct Range {
    std::size_t first, last;
    Server* primary;
    std::vector<Address> replicas;
  };
  std::vector<Range> ranges;
  std::set<const Server*> primaries;
  for (const resp::Value& item : reply.items) {
    if (item.items.size() < 3) continue;
    const std::int64_t first = item.items[0].integer, last = item.items[1].integer;
    const auto address = parse_node(item.items[2], from.address());
    if (!address || first < 0 || last < first || last >= std::ssize(slots_)) continue;
    Range& range = ranges.emplace_back(Range{
        static_cast<std::size_t>(first), static_cast<std::size_t>(last), &server_at(*address), {}});
    primaries.insert(range.primary);
    for (std::size_t i = 3; i < item.items.size(); ++i)
      if (const auto replica = parse_node(item.items[i], from.address()))
        range.replicas.push_back(*replica);
  }
  for (const Range& range : ranges) {
    const Group* const before = slots_[range.first];
    // The node that was asked may not have heard yet what we have seen.
    if (before != nullptr && before->primary != range.primary && range.primary->is_resting() &&
        before->primary->is_reachable())
      continue;
    Group& group = group_led_by(*range.primary, primaries);
    set_replicas(group, range.replicas);
    const std::span<Group*> slots =
        std::span(slots_).subspan(range.first, range.last - range.first + 1);
    const auto has_moved = [&group](const Group* each) { return each != &group; };
    if (std::ranges::any_of(slots, has_moved)) ++detours_;
    if (std::ranges::any_of(slots, [&](auto* each) { return each != nullptr && has_moved(each); }))
      on_gone();
    std::ranges::fill(slots, &group);
  }
  if (!ranges.empty()) resume_parked();
  return !ranges.empty();
}

}  // namespace banyan::client
