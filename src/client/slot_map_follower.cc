#include "client/slot_map_follower.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/check.h"
#include "base/number.h"
#include "client/url.h"
#include "resp/reply_cutter.h"

namespace banyan::client {

using topology::SlotMap;

namespace {

// After a broken connection, the server must confirm the map again before it gets more commands. It
// may have restarted without its data, and keys that no map accounts for would prevent a new one.
bool may_be_used(const Server& primary, Instant now) {
  const Instant until = std::max(primary.leased_until, primary.checks_until);
  return until > now && until - SlotLeases::kLease >= primary.broke_at;
}

// A primary that returns one of these errors still serves reads. That is not true of a primary that
// refuses writes because it may have been replaced.
bool refuses_only_writes(Bytes error) {
  return error.starts_with("OOM") || error.starts_with("MISCONF") ||
         error.starts_with("NOREPLICAS Not enough good replicas");
}

}  // namespace

// ---- Whether a request may use its slot.

std::uint64_t take_map_version(const Request& request, Bytes& replies) {
  std::size_t size = 0;
  for (std::uint32_t i = 0; i < request.command.replies; ++i) {
    const Result<std::size_t> next = resp::ReplyCutter().find_end(replies.substr(size));
    CHECK(next && *next > 0);  // The connection has counted them.
    size += *next;
  }
  Bytes answer = replies.substr(size);
  replies = replies.substr(0, size);
  if (!answer.starts_with('$')) return 0;
  answer.remove_prefix(answer.find('\n') + 1);
  return parse_unsigned(answer.substr(0, answer.find('\r'))).value_or(0);
}

std::optional<std::string> SlotMapFollower::find_obstacle(const Request& request,
                                                          const Server* server) {
  const Place place = request.command.place;
  const bool has_slot = groups_.is_slot(place);
  const bool is_closed = has_slot && leases_.has_map() && leases_.map().closed[place];
  // A replica may be used for as long as its primary has a lease.
  const Server* const leased = has_slot && server != nullptr ? server->group->primary : nullptr;
  const bool has_lease = !has_slot || server == nullptr || server->is_backing_off() ||
                         (leased != nullptr && may_be_used(*leased, loop_.now()));
  if (request.only != nullptr || (leases_.has_map() && !is_closed && has_lease)) [[likely]]
    return std::nullopt;
  if (!leases_.has_map()) return "the slot map is not known yet" + leases_.last_error;
  if (is_closed) return fmt::format("slot {} is being moved to another group", place);
  if (leased == nullptr) return "the primary of " + server->address().to_string() + " is not known";
  if (!leased->is_asked_map) poll_at(loop_.now());
  return leased->address().to_string() + " has not confirmed the slot map" + leases_.last_error;
}

bool SlotMapFollower::prepare_check(Request& request, const Server& server) const {
  const Server* const primary = server.group == nullptr ? nullptr : server.group->primary;
  if (primary == nullptr || primary->checks_until <= loop_.now()) [[likely]]
    return false;
  if (request.only != nullptr || !groups_.is_slot(request.command.place)) return false;
  request.delay().map_version = leases_.map().version;
  return true;
}

bool SlotMapFollower::is_too_late(const Request& request, Server& from,
                                  std::uint64_t version) const {
  const Place place = request.command.place;
  if (request.only != nullptr || !groups_.is_slot(place)) return false;
  Server* const primary = from.group == nullptr ? nullptr : from.group->primary;
  if (request.checks_map) [[unlikely]] {
    // A slot moves away only after its source has stored a newer map that closes it.
    if (version != 0 && version <= request.delay().map_version) return false;
    if (primary != nullptr) primary->checks_until = {};
    return true;
  }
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

// ---- Reading the map from the primaries.

bool SlotMapFollower::has_recent_map() const {
  return has_map() && std::ranges::any_of(groups_.all(), [this](const auto& group) {
           return group->primary != nullptr && may_be_used(*group->primary, loop_.now());
         });
}

void SlotMapFollower::poll() {
  if (!leases_.is_following() && !owner_.has_sent(forbidden_routes())) leases_.follow();
  for (const auto& group : groups_.all()) {
    if (group->is_retired) continue;
    Server* const primary = group->primary;
    if (primary != nullptr) ask_version(*primary, has_map() ? FieldWrite::plain : FieldWrite::none);
    // The successor of a lost primary may be named only in a map that this follower lacks.
    if (group->sentinels == nullptr && (primary == nullptr || !may_be_used(*primary, loop_.now())))
      for (Server* const replica : group->replicas) ask_version(*replica, FieldWrite::none);
  }
  if (!has_map())
    for (Server* const server : servers_.data_servers()) ask_version(*server, FieldWrite::none);
  poll_at(loop_.now() + leases_.pace());
  servers_.flush();
}

void SlotMapFollower::poll_at(Instant when) {
  loop_.cancel(timer_);
  timer_ = loop_.call_at(when, [this] { poll(); });
}

void SlotMapFollower::ask_version(Server& server, FieldWrite field_write) {
  if (server.is_backing_off() || std::exchange(server.is_asked_map, true)) return;
  const std::string key(SlotMap::kKey);
  std::vector<Words> questions;
  if (field_write == FieldWrite::plain)
    questions.push_back({"HSET", key, leases_.name(), leases_.next_report()});
  if (field_write == FieldWrite::by_script)
    questions.push_back(
        {"EVAL", SlotMap::kSetField, "1", key, leases_.name(), leases_.next_report()});
  questions.push_back({"HGET", key, "version"});
  owner_.ask(server, questions,
             [this, &server, field_write, asked = loop_.now()](const auto& answers) {
               CHECK(server.is_asked_map);
               server.is_asked_map = false;
               if (answers) on_version(server, field_write, asked, *answers);
             });
}

void SlotMapFollower::on_version(Server& server, FieldWrite field_write, Instant asked,
                                 const std::vector<resp::Value>& answers) {
  const auto error = std::ranges::find_if(answers, &resp::Value::is_error);
  const Bytes refusal = error == answers.end() ? Bytes() : Bytes(error->text);
  const bool matters = field_write != FieldWrite::none || !has_map();
  if (!refusal.empty() && matters) leases_.last_error = ": " + std::string(refusal);
  if (answers.back().is_error()) return;
  if (refusal.starts_with("READONLY") && server.group != nullptr &&
      server.group->primary == &server)
    search_.doubt(*server.group);
  const std::uint64_t version = parse_unsigned(answers.back().text).value_or(0);
  if (leases_.is_outdated(version))
    return owner_.ask(server, {{"HGET", std::string(SlotMap::kKey), "map"}},
                      [this](const Result<std::vector<resp::Value>>& maps) {
                        if (maps && !maps->front().is_error()) on_map(maps->front().text);
                      });
  if (field_write == FieldWrite::plain && refusal.starts_with("OOM"))
    return ask_version(server, FieldWrite::by_script);
  // The script fails if the user may not run it.
  const bool is_unrecorded = field_write == FieldWrite::by_script
                                 ? !refusal.empty() && !refusal.starts_with("READONLY")
                                 : refuses_only_writes(refusal);
  if (!refusal.empty() && !is_unrecorded) return;
  const std::optional<Instant> until =
      leases_.lease_end(version, asked, field_write != FieldWrite::none);
  if (!until) {
    if (version == 0 && matters)
      leases_.last_error = ": the server has no slot map until banyan-dashboard writes one";
    return;
  }
  leases_.last_error.clear();
  const bool was_usable = may_be_used(server, loop_.now());
  server.checks_until = is_unrecorded ? *until : Instant();
  if (!is_unrecorded) server.leased_until = std::max(server.leased_until, *until);
  if (!was_usable) owner_.on_route_available();
}

void SlotMapFollower::on_map(Bytes text) {
  Result<SlotMap> map = topology::parse_slot_map(text);
  if (map && map->slots() != groups_.slots().size())
    map = fail(
        fmt::format("the map has {} slots instead of {}", map->slots(), groups_.slots().size()));
  std::vector<Origin> origins;
  for (std::size_t i = 0; map && i < map->groups.size(); ++i) {
    Result<Deployment> parsed = parse_url(map->groups[i].url);
    if (parsed)
      origins.push_back(std::move(parsed->origins[0]));
    else
      map = std::unexpected(parsed.error());
  }
  if (!map) {
    leases_.last_error = ": " + map.error().describe();
    return;
  }
  if (leases_.adopt(*std::move(map))) apply_map(origins);
}

// If the map no longer lists a group's primary, the group is created again, so that no route leads
// to that server.
Group& SlotMapFollower::find_or_add(const SlotMap::Group& named, const Origin& origin) {
  const auto all = groups_.all();
  const auto found = std::ranges::find(all, named.name, &Group::name);
  if (found == all.end()) return search_.add_group(origin);
  Group& group = **found;
  if (group.url == named.url) return group;
  if (group.sentinels != nullptr || !origin.sentinel_group.empty() || group.primary == nullptr ||
      std::ranges::count(origin.servers, group.primary->address()) == 0) {
    group.name.clear();
    return search_.add_group(origin);
  }
  group.is_retired = false;
  search_.set_servers(group, origin.servers);
  return group;
}

// `origins` has one entry for each group of the map that has just been adopted.
void SlotMapFollower::apply_map(const std::vector<Origin>& origins) {
  const SlotMap& map = leases_.map();
  CHECK(map.slots() == groups_.slots().size() && origins.size() == map.groups.size());
  for (const auto& group : groups_.all())
    if (std::exchange(group->is_retired, true)) group->name.clear();
  std::vector<Group*> named;
  for (std::size_t i = 0; i < origins.size(); ++i) {
    Group& group = find_or_add(map.groups[i], origins[i]);
    group.name = map.groups[i].name;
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
