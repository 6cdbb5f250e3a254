#include "client/slot_map_follower.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/check.h"
#include "base/number.h"
#include "client/url.h"

namespace banyan::client {

using topology::SlotMap;

// ---- Whether a request may use its slot.

std::optional<std::string> SlotMapFollower::find_obstacle(const Request& request,
                                                          const Server* server) {
  const Place place = request.command.place;
  const bool has_slot = groups_.is_slot(place);
  const bool is_closed = has_slot && leases_.has_map() && leases_.map().closed[place];
  // A replica may be used as long as its primary.
  const Server* const leased = has_slot && server != nullptr ? server->group->primary : nullptr;
  const bool has_lease = !has_slot || server == nullptr || server->is_resting() ||
                         (leased != nullptr && leased->leased_until > loop_.now());
  if (request.only != nullptr || (leases_.has_map() && !is_closed && has_lease)) [[likely]]
    return std::nullopt;
  if (!leases_.has_map()) return "the map of the slots is not known yet" + leases_.trouble;
  if (is_closed) return fmt::format("slot {} is on its way to another group", place);
  if (leased == nullptr) return "the primary of " + server->address().to_string() + " is not known";
  if (!leased->is_asked_map) poll_at(loop_.now());
  return leased->address().to_string() + " has not confirmed the map of the slots" +
         leases_.trouble;
}

bool SlotMapFollower::is_too_late(const Request& request, const Server& from) const {
  const Place place = request.command.place;
  if (request.only != nullptr || !groups_.is_slot(place)) return false;
  const Server* const primary = from.group == nullptr ? nullptr : from.group->primary;
  const Instant leased_until =
      primary == nullptr ? from.leased_until : std::max(primary->leased_until, from.leased_until);
  return groups_.slots()[place] != from.group || leased_until <= loop_.precise_now();
}

// The test passes for the routes that the current map does not allow.
RouteTest SlotMapFollower::forbidden_routes() const {
  CHECK(leases_.has_map());
  return [this](Place place, const Server& server) {
    return groups_.is_slot(place) &&
           (leases_.map().closed[place] || server.group != groups_.slots()[place]);
  };
}

// ---- The map, as the primaries have it.

void SlotMapFollower::poll() {
  if (!leases_.is_following() && !owner_.has_sent(forbidden_routes())) leases_.follow();
  for (const auto& group : groups_.all()) {
    Server* const server = group->primary;
    if (server == nullptr || group->is_retired || server->is_resting() ||
        std::exchange(server->is_asked_map, true))
      continue;
    const std::string key(SlotMap::kKey);
    std::vector<Words> questions = {{"HGET", key, "version"}};
    if (const std::string told = leases_.tell(); !told.empty())
      questions.insert(questions.begin(), {"HSET", key, leases_.name(), told});
    owner_.ask(*server, questions, [this, server, asked = loop_.now()](const auto& answers) {
      CHECK(server->is_asked_map);
      server->is_asked_map = false;
      if (answers) on_version(*server, asked, *answers);
    });
  }
  poll_at(loop_.now() + leases_.pace());
  servers_.flush();
}

void SlotMapFollower::poll_at(Instant when) {
  loop_.cancel(timer_);
  timer_ = loop_.call_at(when, [this] { poll(); });
}

void SlotMapFollower::on_version(Server& server, Instant asked,
                                 const std::vector<resp::Value>& answers) {
  const auto refusal = std::ranges::find_if(answers, &resp::Value::is_error);
  if (refusal != answers.end()) {
    leases_.trouble = ": " + refusal->text;
    return;
  }
  const std::uint64_t version = parse_unsigned(answers.back().text).value_or(0);
  if (leases_.is_outdated(version))
    return owner_.ask(server, {{"HGET", std::string(SlotMap::kKey), "map"}},
                      [this](const Result<std::vector<resp::Value>>& maps) {
                        if (maps && !maps->front().is_error()) on_map(maps->front().text);
                      });
  const std::optional<Instant> leased_until = leases_.judge(version, asked, answers.size() > 1);
  if (!leased_until) {
    if (version == 0) leases_.trouble = ": it has none, until banyan-dashboard writes it";
    return;
  }
  leases_.trouble.clear();
  const bool was_leased = server.leased_until > loop_.now();
  server.leased_until = std::max(server.leased_until, *leased_until);
  if (!was_leased) owner_.on_route_available();
}

void SlotMapFollower::on_map(Bytes text) {
  Result<SlotMap> map = topology::parse_slot_map(text);
  if (map && map->slots() != groups_.slots().size())
    map = fail(fmt::format("it has {} slots, not {}", map->slots(), groups_.slots().size()));
  std::vector<Origin> origins;
  for (std::size_t i = 0; map && i < map->groups.size(); ++i) {
    Result<Deployment> parsed = parse_url(map->groups[i].url);
    if (parsed)
      origins.push_back(std::move(parsed->origins[0]));
    else
      map = std::unexpected(parsed.error());
  }
  if (!map) {
    leases_.trouble = ": " + map.error().describe();
    return;
  }
  if (leases_.adopt(*std::move(map))) apply_map(origins);
}

// `origins` has one entry for each group of the map that has just been adopted.
void SlotMapFollower::apply_map(const std::vector<Origin>& origins) {
  const SlotMap& map = leases_.map();
  CHECK(map.slots() == groups_.slots().size() && origins.size() == map.groups.size());
  for (const auto& group : groups_.all()) group->is_retired = true;
  std::vector<Group*> named;
  for (std::size_t i = 0; i < origins.size(); ++i) {
    const auto all = groups_.all();
    const auto known = std::ranges::find(all, map.groups[i].url, &Group::url);
    Group& group = known != all.end() ? **known : search_.add_group(origins[i]);
    group.url = map.groups[i].url;
    group.is_retired = false;
    named.push_back(&group);
  }
  groups_.make_first(*named[0]);
  bool has_moved = false;
  for (std::uint32_t slot = 0; slot < map.slots(); ++slot) {
    const Group* const before = groups_.slots()[slot];
    Group& group = *named[map.owners[slot]];
    groups_.assign_slots(slot, 1, group);
    has_moved = has_moved || (before != nullptr && before != &group);
  }
  owner_.break_sessions(forbidden_routes());
  owner_.on_route_changed();
  if (has_moved) owner_.on_tracking_lost();
  poll_at(loop_.now());
  tick_.ring_by(loop_.now());
  owner_.on_route_available();
}

}  // namespace banyan::client
