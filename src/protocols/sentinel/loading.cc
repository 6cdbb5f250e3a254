#include "protocols/sentinel/loading.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocols/quorum/timing.h"

namespace banyan::sentinel {
namespace {

// Within this time we reach a member that runs, and a member that has loaded its files reaches its
// primary.
constexpr Duration kContactTime = quorum::kReplicasKnown;
static_assert(kContactTime < quorum::kRestartWait,
              "the primary must hear of a loading member before it serves");

bool loads_files(const Peer& peer) {
  return peer.info && peer.info->is_loading && !peer.info->is_syncing &&
         peer.identity == Peer::Identity::unknown;
}

bool has_just_loaded(const Peer& peer, AwakeInstant now) {
  return peer.loaded_at && now - *peer.loaded_at < kContactTime;
}

// The tenure does not show this, because it stays `restarted` until the first write.
bool has_yet_to_lead(const Peer& primary) {
  return primary.info && (primary.info->is_asking || loads_files(primary)) &&
         primary.info->tenure != quorum::Tenure::ordered;
}

}  // namespace

void note_loading(Peer& peer, const Info& info, AwakeInstant now) {
  if (info.is_replica) peer.may_lead = info.priority != 0;
  if (info.is_loading || !loads_files(peer)) return;
  peer.loaded_at = now;
  peer.is_wait_told = false;
}

bool is_awaited(const Peer& peer, AwakeInstant now) {
  return peer.may_lead && !peer.is_down() &&
         (loads_files(peer) ||
          (has_just_loaded(peer, now) && peer.identity == Peer::Identity::unknown));
}

bool awaits_comparison(const Group& group, AwakeInstant now) {
  const Peer& primary = group.primary;
  if (!has_yet_to_lead(primary)) return false;
  const auto is_open = [&](const Peer& member) {
    if (!member.may_lead) return false;
    const bool is_heard = member.info && member.info_at + kSettled >= primary.met_at;
    if (!is_heard && now - primary.met_at < kContactTime) return true;
    // Beside a primary that reports no history or no lineage, the member itself claims the role.
    return is_awaited(member, now) ||
           (has_just_loaded(member, now) &&
            !quorum::has_all_of(primary.info->history, member.info->history));
  };
  return primary.info->is_loading || primary.is_doubted ||
         std::ranges::any_of(group.replicas, is_open);
}

void report_waits(Group& group, Step& step) {
  const Peer& primary = group.primary;
  if (!primary.is_down() && !(has_yet_to_lead(primary) && primary.info->is_asking)) return;
  for (Peer& member : group.replicas) {
    if (!loads_files(member) || !is_awaited(member, step.now) ||
        std::exchange(member.is_wait_told, true))
      continue;
    step.out.push_back(LogLine{
        Level::warning,
        fmt::format(
            "The server {}:{} is loading its files, which may have the newest data of {}. "
            "Until it has finished, no server that has restarted gets its first lease or is "
            "promoted. To go on without its data, stop that server.",
            member.address.host, member.address.port, group.settings.name)});
  }
}

}  // namespace banyan::sentinel
