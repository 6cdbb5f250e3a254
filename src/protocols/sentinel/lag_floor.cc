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

// A Sentinel that has restarted while the primary was down can judge only by the replicas.
bool is_bounded(const Group& group) {
  if (group.primary.info) return has_bound(group.primary);
  return !group.floors.empty() || std::ranges::any_of(group.replicas, has_bound);
}

bool has_told_floor(const Group& group, const Peer& sentinel) {
  return sentinel.floor_told_at && *sentinel.floor_told_at >= group.failover.started;
}

// What a member said before the primary failed does not show how much it has.
bool has_answered(const Group& group, const Peer& member) {
  return member.commands.is_up() && member.is_info_current && !member.info->is_loading &&
         member.identity != Peer::Identity::stranger &&
         member.info_at >= group.primary.down_since.value_or(AwakeInstant{});
}

// Without a known floor, only the member with the most data is sure to have reached it. Returns a
// member that has more than this replica, or may have. If a replica has lost its memory, the last
// copy of some writes may be in the files of the primary.
const Peer* find_rival(const Group& group, const Peer& replica) {
  const auto is_rival = [&](const Peer& member) {
    return !has_answered(group, member) ||
           quorum::compare(replica.info->history, member.info->history) ==
               quorum::Relation::contained;
  };
  bool has_restarted = false;
  for (const Peer& other : group.replicas) {
    if (!other.may_lead) continue;
    if (&other != &replica && is_rival(other)) return &other;
    const Info& info = *other.info;
    has_restarted |= info.has_only_loaded || !info.is_replica || info.offset <= 1;
  }
  return has_restarted && is_rival(group.primary) ? &group.primary : nullptr;
}

bool lacks_known_floor(const Group& group, const Peer& replica) {
  const quorum::Position* const floor = known_floor(group);
  return floor != nullptr && !replica.info->history.contains(*floor) &&
         !is_lost_everywhere(group, *floor);
}

}  // namespace

void ask_primary_for_floor(Group& group, Step& step) {
  Peer& primary = *group.find(group.leader().id);
  if (may_order(primary) && !primary.info->is_loading && !has_bound(primary))
    group.has_forgotten_floor = false;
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
  if (has_bound(group.primary) || std::ranges::any_of(group.replicas, has_bound) ||
      group.has_forgotten_floor)
    sentinel.commands.send(CommandLink::Request::floor, {"SENTINEL", "MASTER", group.settings.name},
                           step.out);
}

void tell_former_floors(const Group& group, Peer& primary, Step& step) {
  if (!has_bound(primary)) return;
  for (const quorum::Position& floor : group.floors)
    primary.commands.send(CommandLink::Request::other,
                          {command_name(group, primary, "LEASE"), "FLOOR", floor.text()}, step.out);
  if (group.has_forgotten_floor)
    primary.commands.send(CommandLink::Request::other,
                          {command_name(group, primary, "LEASE"), "FORGOT", step.self.run_id},
                          step.out);
}

void on_floor(Group& group, Peer& peer, const resp::Value& reply, Step& step) {
  peer.awaits_floor = false;
  const std::vector<quorum::Position> before = group.floors;
  if (auto floor = quorum::Position::parse(reply.text); floor && &peer == &group.leader()) {
    group.floors = {*std::move(floor)};
    group.has_forgotten_floor = false;
    for (Peer& sentinel : group.sentinels) sentinel.floor_told_at.reset();
  }
  if (!peer.is_data()) peer.floor_told_at = step.now;
  peer.has_forgotten_floor = false;
  for (std::size_t i = 0; i + 1 < reply.items.size(); i += 2) {
    if (reply.items[i].text == "lag-floor-unknown") peer.has_forgotten_floor = true;
    if (reply.items[i].text == "lag-floor")
      if (auto floor = quorum::Position::parse(reply.items[i + 1].text))
        merge_floor(group, *std::move(floor));
  }
  if (group.floors != before) group.floors_at = step.now;
}

const quorum::Position* known_floor(const Group& group) {
  const quorum::Position* highest = nullptr;
  for (const quorum::Position& floor : group.floors)
    if (is_in_force(group, floor) && (highest == nullptr || floor.offset > highest->offset))
      highest = &floor;
  return highest;
}

bool lacks_witnesses(const Group& group) {
  bool has_any_forgotten = group.has_forgotten_floor;
  std::size_t witnesses = group.has_forgotten_floor ? 0 : 1;
  for (const Peer& sentinel : group.sentinels) {
    if (!has_told_floor(group, sentinel)) continue;
    has_any_forgotten |= sentinel.has_forgotten_floor;
    if (!sentinel.has_forgotten_floor) ++witnesses;
  }
  return has_any_forgotten && is_bounded(group) &&
         witnesses < quorum::witnesses_needed(group.electorate());
}

bool awaits_witnesses(const Group& group) {
  return lacks_witnesses(group) && std::ranges::any_of(group.sentinels, [&](const Peer& sentinel) {
           return may_order(sentinel) && !has_told_floor(group, sentinel);
         });
}

bool is_below_floor(const Group& group, const Peer& replica) {
  return replica.info && (lacks_known_floor(group, replica) ||
                          (lacks_witnesses(group) && find_rival(group, replica) != nullptr));
}

void explain_floor(const Group& group, Step& step) {
  for (const Peer& replica : group.replicas) {
    if (replica.is_down() || replica.info_at <= group.floors_at || !is_below_floor(group, replica))
      continue;
    std::string reason = "it lacks more writes than primary-max-lag allows";
    if (!lacks_known_floor(group, replica)) {
      const Address& rival = find_rival(group, replica)->address;
      reason = fmt::format(
          "{}:{} may have more writes, and after a restart of Sentinels too few of them know "
          "which writes primary-max-lag protects",
          rival.host, rival.port);
    }
    step.out.push_back(LogLine{
        Level::warning,
        fmt::format("The replica {0}:{1} is not promoted, because {3}. Start the other servers of "
                    "{2}. If they are permanently lost, SENTINEL FAILOVER {2} FORCE gives up those "
                    "writes.",
                    replica.address.host, replica.address.port, group.settings.name, reason)});
  }
}

}  // namespace banyan::sentinel
