#include "client/cluster_follower.h"

#include <algorithm>
#include <span>

#include "base/check.h"
#include "base/number.h"

namespace banyan::client {
namespace {

constexpr Duration kRefreshPause = 1s, kRefreshPauseAfterFailure = 20ms, kMapAge = 5s;
// A map of many ranges is expensive for the node that writes it.
constexpr Duration kUrgentPause = 10ms, kUrgentPausePerRange = 100us;
constexpr Duration kAvoided = 10s;  // how long to avoid a node that failed to return a map
constexpr std::size_t kConnectedNodesMin = 3;

bool is_down(const Server& server) { return server.is_backing_off() || server.is_silent; }

// Parses a node in the reply to CLUSTER SLOTS. A null host means the host of the node that replied.
std::optional<Address> parse_node(const resp::Value& node, const Address& from) {
  if (node.items.size() < 2 || node.items[0].text == "?") return std::nullopt;
  const std::int64_t port = node.items[1].integer;
  if (port <= 0 || port > UINT16_MAX) return std::nullopt;
  return Address{.host = node.items[0].text.empty() ? from.host : node.items[0].text,
                 .port = static_cast<std::uint16_t>(port),
                 .path = {}};
}

}  // namespace

bool ClusterFollower::is_stale(Instant now) const { return now >= last_map_ + kMapAge; }

void ClusterFollower::on_out_of_service(Server& server) {
  server.failed_at = loop_.now();
  refresh_urgently();
}

void ClusterFollower::refresh_urgently() {
  next_refresh_ = std::min(next_refresh_, next_urgent_refresh_);
  refresh();
}

// The client asks only a few nodes, so that a large cluster does not cost a connection to each
// node. A single node is not enough, because it may be partitioned from the others.
Server* ClusterFollower::choose_node() {
  std::vector<Server*> connected, good, all;
  for (Server* server : std::exchange(asks_a_seed_, false) ? seeds_ : servers_.data_servers()) {
    if (is_down(*server)) continue;
    all.push_back(server);
    if (server->failed_at != Instant() && server->failed_at + kAvoided > loop_.now()) continue;
    good.push_back(server);
    if (server->is_reachable()) connected.push_back(server);
  }
  const auto& choice = connected.size() >= kConnectedNodesMin ? connected
                       : good.empty()                         ? all
                                                              : good;
  return choice.empty() ? nullptr : choice[rng_.below(choice.size())];
}

void ClusterFollower::refresh() {
  if (is_refreshing_ || loop_.now() < next_refresh_) return;
  if (Server* const chosen = choose_node()) ask_for_slots(*chosen);
}

void ClusterFollower::ask_for_slots(Server& server) {
  if (std::exchange(is_refreshing_, true)) return;
  owner_.ask(server, {{"CLUSTER", "SLOTS"}},
             [this, &server](const auto& answers) { on_answers(server, answers); });
}

void ClusterFollower::on_answers(Server& from, const Result<std::vector<resp::Value>>& answers) {
  CHECK(is_refreshing_);
  is_refreshing_ = false;
  const bool is_known = answers && apply_slots(from, answers->front());
  next_refresh_ = loop_.now() + (is_known ? kRefreshPause : kRefreshPauseAfterFailure);
  if (is_known) {
    last_map_ = loop_.now();
    next_urgent_refresh_ =
        last_map_ + kUrgentPause + std::ssize(answers->front().items) * kUrgentPausePerRange;
  } else {
    next_urgent_refresh_ = next_refresh_;
    from.failed_at = loop_.now();
    asks_a_seed_ = std::ranges::count(seeds_, &from) == 0;
  }
  if (!answers && from.group == nullptr &&
      from.is_reachable()) {  // a new connection resolves the host name again
    from.renew();
    owner_.on_renewed(from);
  }
  // An error here means that the client has not logged in, that its user may not run CLUSTER SLOTS,
  // or that the server is not in cluster mode.
  const std::string text = answers ? answers->front().text : std::string();
  if (last_map_ == Instant() &&
      (text.starts_with("NOAUTH") || text.starts_with("NOPERM") || text.starts_with("ERR")))
    owner_.on_refused(from, text);
}

// Returns whether the reply has at least one valid range of slots.
bool ClusterFollower::apply_slots(const Server& from, const resp::Value& reply) {
  struct Range {
    std::size_t first, count;
    Server* primary;
    std::vector<Address> replicas;
  };
  std::vector<Range> ranges;
  std::set<const Server*> primaries;
  for (const resp::Value& item : reply.items) {
    if (item.items.size() < 3) continue;
    const std::int64_t first = item.items[0].integer, last = item.items[1].integer;
    const auto address = parse_node(item.items[2], from.address());
    if (!address || first < 0 || last < first || last >= std::ssize(groups_.slots())) continue;
    Range& range = ranges.emplace_back(Range{.first = static_cast<std::size_t>(first),
                                             .count = static_cast<std::size_t>(last - first + 1),
                                             .primary = &servers_.data_server_at(*address),
                                             .replicas = {}});
    primaries.insert(range.primary);
    for (std::size_t i = 3; i < item.items.size(); ++i)
      if (const auto replica = parse_node(item.items[i], from.address()))
        range.replicas.push_back(*replica);
  }
  const std::vector<Group*> owners_before(groups_.slots().begin(), groups_.slots().end());
  for (const Range& range : ranges) {
    const std::span<Group* const> slots = groups_.slots().subspan(range.first, range.count);
    const Group* const before = slots.front();
    // The reply assigns the slots to a node that we have seen fail, while their known owner works.
    // The node that replied may not have heard of the failure yet, so the known owner stays.
    if (before != nullptr && before->primary != range.primary && is_down(*range.primary) &&
        !is_down(*before->primary) && (range.primary->is_silent || before->primary->is_reachable()))
      continue;
    Group& group = group_led_by(*range.primary, primaries);
    roles_.set_replicas(group, range.replicas);
    const auto has_moved = [&group](const Group* each) { return each != &group; };
    if (std::ranges::any_of(slots, has_moved)) owner_.on_route_changed();
    if (std::ranges::any_of(slots, [&](auto* each) { return each != nullptr && has_moved(each); }))
      owner_.on_tracking_lost();
    groups_.assign_slots(range.first, range.count, group);
  }
  if (ranges.empty()) return false;
  retire_groups_without_slots(owners_before);
  owner_.on_route_available();
  return true;
}

// Retires the groups that no longer own a slot. If the primary of such a group is down, it has been
// replaced by a node that we did not know as its replica.
void ClusterFollower::retire_groups_without_slots(const std::vector<Group*>& owners_before) {
  for (const auto& group : groups_.all()) group->is_retired = true;
  for (Group* owner : groups_.slots())
    if (owner != nullptr) owner->is_retired = false;
  for (const auto& group : groups_.all()) {
    if (!group->is_retired || !group->is_unsettled()) continue;
    group->is_in_doubt = false;
    const auto slot = std::ranges::find(owners_before, group.get());
    if (slot == owners_before.end()) continue;
    const Group& successor = *groups_.find(static_cast<Place>(slot - owners_before.begin()));
    roles_.on_replaced(*group->primary, *successor.primary);
  }
}

bool ClusterFollower::redirect(Request& request, const Server& from, Bytes error) {
  // "MOVED 3999 127.0.0.1:6381"
  const std::size_t begin = error.find(' ') + 1, end = error.find(' ', begin);
  if (end == Bytes::npos) return false;
  const auto slot = parse_unsigned(error.substr(begin, end - begin));
  const auto address = parse_endpoint(error.substr(end + 1), from.address());
  if (!slot || *slot >= groups_.slots().size() || !address) return false;
  Server& server = servers_.data_server_at(*address);
  if (error.starts_with("ASK")) {
    request.target = &server;
    return true;
  }
  const bool was_primary =
      server.group != nullptr && server.group->primary == &server && !server.group->is_retired;
  Group& group = group_led_by(server, {});
  const Group* const before = groups_.slots()[*slot];
  groups_.assign_slots(*slot, 1, group);
  group.is_retired = false;
  if (before != nullptr && before != &group) owner_.on_tracking_lost();
  owner_.on_route_changed();
  request.command.from = ReadFrom::primary;  // a replica can send MOVED too
  // If the named node is new as a primary, it has probably taken all slots of a node that is about
  // to stop. The other nodes may not know that yet, so the new primary itself is asked.
  was_primary ? refresh() : ask_for_slots(server);
  return true;
}

// A replica that has become a primary takes over its group, unless the old primary still has that
// role; then it gets a new group. `primaries` holds all primaries in a reply to CLUSTER SLOTS, and
// is empty after a redirection.
Group& ClusterFollower::group_led_by(Server& server, const std::set<const Server*>& primaries) {
  Group* const group = server.group;
  CHECK(group == nullptr || group->primary != nullptr);
  if (group != nullptr && group->primary == &server) return *group;
  if (group != nullptr && !primaries.contains(group->primary) &&
      (!primaries.empty() || !group->primary->is_reachable() || group->primary->is_silent)) {
    roles_.set_primary(*group, server);
    return *group;
  }
  if (group != nullptr) std::erase(group->replicas, &server);
  Group& made = groups_.add();
  made.has_alternatives = true;
  made.primary = &server;
  server.group = &made;
  return made;
}

}  // namespace banyan::client
