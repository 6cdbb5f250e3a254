#include "client/cluster_follower.h"

#include <algorithm>
#include <span>

#include "base/check.h"
#include "base/number.h"

namespace banyan::client {
namespace {

constexpr Duration kRefreshPause = 1s, kRefreshPauseAfterFailure = 20ms, kMapAge = 30s;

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

void ClusterFollower::on_out_of_service(const Server& server) {
  out_of_service_ = &server;
  refresh();
}

void ClusterFollower::refresh() {
  if (is_refreshing_ || loop_.now() < next_refresh_) return;
  std::vector<Server*> reachable, others;
  for (Server* server : servers_.data_servers())
    if (!server->is_resting())
      (server->is_reachable() && server != out_of_service_ ? reachable : others).push_back(server);
  const std::vector<Server*>& asked = reachable.empty() ? others : reachable;
  if (asked.empty()) return;
  Server& server = *asked[rng_.below(asked.size())];
  is_refreshing_ = true;
  owner_.ask(server, {{"CLUSTER", "SLOTS"}},
             [this, &server](const auto& answers) { on_answers(server, answers); });
}

void ClusterFollower::on_answers(const Server& from,
                                 const Result<std::vector<resp::Value>>& answers) {
  CHECK(is_refreshing_);
  is_refreshing_ = false;
  const bool is_known = answers && apply_slots(from, answers->front());
  next_refresh_ = loop_.now() + (is_known ? kRefreshPause : kRefreshPauseAfterFailure);
  if (is_known) last_map_ = loop_.now();
  // The user may lack the right to ask, or this is no cluster.
  const std::string text = answers ? answers->front().text : std::string();
  if (last_map_ == Instant() && (text.starts_with("NOPERM") || text.starts_with("ERR")))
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
  for (const Range& range : ranges) {
    const std::span<Group* const> slots = groups_.slots().subspan(range.first, range.count);
    const Group* const before = slots.front();
    // The node that was asked may not have heard yet what we have seen.
    if (before != nullptr && before->primary != range.primary && range.primary->is_resting() &&
        before->primary->is_reachable())
      continue;
    Group& group = group_led_by(*range.primary, primaries);
    roles_.set_replicas(group, range.replicas);
    const auto has_moved = [&group](const Group* each) { return each != &group; };
    if (std::ranges::any_of(slots, has_moved)) owner_.on_route_changed();
    if (std::ranges::any_of(slots, [&](auto* each) { return each != nullptr && has_moved(each); }))
      owner_.on_tracking_lost();
    groups_.assign_slots(range.first, range.count, group);
  }
  if (!ranges.empty()) owner_.on_route_available();
  return !ranges.empty();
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
  Group& group = group_led_by(server, {});
  const Group* const before = groups_.slots()[*slot];
  groups_.assign_slots(*slot, 1, group);
  if (before != nullptr && before != &group) owner_.on_tracking_lost();
  owner_.on_route_changed();
  request.command.from = ReadFrom::primary;  // a replica may say so, too
  refresh();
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
      (!primaries.empty() || !group->primary->is_reachable())) {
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
