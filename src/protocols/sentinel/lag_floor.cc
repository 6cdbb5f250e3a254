#include "protocols/sentinel/lag_floor.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocols/quorum/lag_floor.h"
#include "protocols/sentinel/identity.h"

namespace banyan::sentinel {
namespace {

constexpr std::size_t kFloorsMax = 16;  // that other Sentinels can make us remember

bool has_bound(const Peer& server) { return server.info && server.info->lag_bound > Duration{}; }

void merge_floor(Group& group, quorum::Position floor) {
  const auto same = std::ranges::find(group.floors, floor.replid, &quorum::Position::replid);
  if (same != group.floors.end()) {
    same->offset = std::max(same->offset, floor.offset);
  } else if (group.floors.size() < kFloorsMax) {
    group.floors.push_back(std::move(floor));
  }
}

// A floor that the primary lacked as well belongs to writes that a person has given up, by a forced
// failover or a restore.
bool is_in_force(const Group& group, const quorum::Position& floor) {
  const quorum::History& served = served_history(group.primary);
  return served.line.empty() || served.id() == floor.replid || served.contains(floor);
}

// For example, all servers have lost power and have started from older files. An INFO from before
// the floor proves nothing.
bool is_lost_everywhere(const Group& group, const quorum::Position& floor) {
  const auto lacks = [&](const Peer& member) {
    return member.info && member.info_at > group.floors_at && !member.info->is_loading &&
           !member.info->history.contains(floor);
  };
  return lacks(group.primary) && std::ranges::all_of(group.replicas, lacks);
}

}  // namespace

void ask_primary_for_floor(Group& group, Step& step) {
  Peer& primary = *group.find(group.leader().id);
  if (!has_bound(primary) || !may_order(primary) || primary.commands.is_overloaded() ||
      primary.awaits_floor ||
      step.now - primary.floor_asked_at < quorum::floor_pause(primary.info->lag_bound))
    return;
  primary.floor_asked_at = step.now;
  primary.awaits_floor = true;
  primary.commands.send(CommandLink::Request::floor,
                        {command_name(group, primary, "LEASE"), "FLOOR"}, step.out);
}

void ask_sentinel_for_floor(const Group& group, Peer& sentinel, Step& step) {
  if (has_bound(group.primary) || std::ranges::any_of(group.replicas, has_bound))
    sentinel.commands.send(CommandLink::Request::floor, {"SENTINEL", "MASTER", group.settings.name},
                           step.out);
}

void tell_former_floors(const Group& group, Peer& primary, Step& step) {
  if (!has_bound(primary)) return;
  for (const quorum::Position& floor : group.floors)
    primary.commands.send(CommandLink::Request::other,
                          {command_name(group, primary, "LEASE"), "FLOOR", floor.text()}, step.out);
}

void on_floor(Group& group, Peer& peer, const resp::Value& reply, Step& step) {
  peer.awaits_floor = false;
  const std::vector<quorum::Position> before = group.floors;
  if (auto floor = quorum::Position::parse(reply.text); floor && &peer == &group.leader())
    group.floors = {*std::move(floor)};
  for (std::size_t i = 0; i + 1 < reply.items.size(); i += 2)
    if (reply.items[i].text == "lag-floor")
      if (auto floor = quorum::Position::parse(reply.items[i + 1].text))
        merge_floor(group, *std::move(floor));
  if (group.floors != before) group.floors_at = step.now;
}

const quorum::Position* known_floor(const Group& group) {
  const quorum::Position* highest = nullptr;
  for (const quorum::Position& floor : group.floors)
    if (is_in_force(group, floor) && (highest == nullptr || floor.offset > highest->offset))
      highest = &floor;
  return highest;
}

bool is_below_floor(const Group& group, const Peer& replica) {
  const quorum::Position* const floor = known_floor(group);
  return floor != nullptr && replica.info && !replica.info->history.contains(*floor) &&
         !is_lost_everywhere(group, *floor);
}

void explain_floor(const Group& group, Step& step) {
  for (const Peer& replica : group.replicas) {
    if (replica.is_down() || replica.info_at <= group.floors_at || !is_below_floor(group, replica))
      continue;
    step.out.push_back(LogLine{
        Level::warning,
        fmt::format("The replica {0}:{1} is not promoted, because it lacks more writes than "
                    "primary-max-lag allows. Start the other servers of {2}. If they are "
                    "permanently lost, SENTINEL FAILOVER {2} FORCE gives up those writes.",
                    replica.address.host, replica.address.port, group.settings.name)});
  }
}

}  // namespace banyan::sentinel
