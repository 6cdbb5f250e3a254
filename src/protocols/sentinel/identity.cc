#include "protocols/sentinel/identity.h"

#include <algorithm>

#include "protocols/quorum/lineage.h"

namespace banyan::sentinel {
namespace {

using Identity = Peer::Identity;
// Clients may write to a member that has returned empty before we see it.
constexpr Duration kJustStarted = 30s;
constexpr Duration kWitnessWait = 1s;  // for a replica to answer INFO

bool has_marked_history(const Info& info) { return quorum::Lineage::of(info.replid).is_marked; }

bool is_of_group(const Info& info, const std::string& replid) {
  if (replid.find_first_not_of('0') == std::string::npos) return false;
  const std::string group = quorum::Lineage::of(replid).group;
  return !group.empty() && (quorum::Lineage::of(info.replid).group == group ||
                            quorum::Lineage::of(info.previous_replid).group == group);
}

// The last process at its address had the primary's lineage, so the primary has lost nothing to it.
bool has_brought_other_data(const Group& group, const Peer& peer) {
  const Info& info = *peer.info;
  return &peer != &group.primary && info.has_only_loaded && info.has_keys &&
         has_marked_history(info) && group.primary.info &&
         has_marked_history(*group.primary.info) &&
         is_of_group(*group.primary.info, peer.member_replid);
}

bool is_related(const Group& group, const Peer& peer) {
  const Info& info = *peer.info;
  if ((info.is_behind && info.started_empty) || is_of_group(info, peer.member_replid)) return true;
  if (has_brought_other_data(group, peer)) return false;
  const auto is_kin = [&](const Peer& other) {
    if (&other == &peer) return false;
    if (info.is_replica && info.primary == other.address) return true;
    return other.identity == Identity::member && other.info &&
           (is_of_group(info, other.info->replid) ||
            is_of_group(info, other.info->previous_replid));
  };
  return is_kin(group.primary) || std::ranges::any_of(group.replicas, is_kin);
}

// A server whose history tells what the group's lineage is.
bool has_witness(const Group& group, const Peer& peer) {
  if (&peer != &group.primary)
    return group.primary.identity == Identity::member && group.primary.info &&
           has_marked_history(*group.primary.info);
  return std::ranges::any_of(group.replicas, [&](const Peer& replica) {
    const auto& info = replica.info;
    return replica.identity == Identity::member && info && info->has_keys &&
           has_marked_history(*info) &&
           ((info->is_replica && info->primary == peer.address) ||
            is_of_group(*info, peer.member_replid));
  });
}

// Only a replica with the group's keys can show that a new process at the primary's address is a
// stranger. Its last INFO may be older than those keys, so the verdict waits for a new one.
bool awaits_witness(const Group& group, const Peer& peer, AwakeInstant now) {
  if (&peer != &group.primary || peer.member_replid.empty() || !peer.info->has_keys) return false;
  return now - peer.met_at < kWitnessWait &&
         std::ranges::any_of(group.replicas, [&](const Peer& replica) {
           return replica.commands.is_up() && (!replica.info || replica.info_at < peer.met_at);
         });
}

// Of a process that is not related to any member.
bool is_foreign(const Group& group, const Peer& peer) {
  const Info& info = *peer.info;
  if (peer.identity == Identity::stranger) return true;
  if (!has_witness(group, peer)) return false;
  // A Redis that has restarted has forgotten its history. Only the place of one of ours tells.
  if (!has_marked_history(info) && !quorum::Lineage::of(peer.member_replid).is_marked) return false;
  if (info.is_replica) return info.is_link_up || info.has_keys;
  return info.has_keys && !(info.started_empty && info.uptime < kJustStarted);
}

Identity identity_of(const Group& group, const Peer& peer, const Step& step) {
  if (peer.info->is_loading) return peer.identity;
  if (is_related(group, peer)) return Identity::member;
  if (is_foreign(group, peer)) return Identity::stranger;
  if (awaits_witness(group, peer, step.now)) return Identity::unknown;
  const bool may_tell = &peer == &group.primary || group.primary.is_down() ||
                        group.primary.identity != Identity::unknown;
  const bool is_confirmed =
      step.self.names.has_address(peer.address.host, peer.commands.remote_host(), peer.met_at);
  return may_tell && is_confirmed ? Identity::member : Identity::unknown;
}

// The name leads elsewhere now. A member that still answers has two addresses.
void leave_old_address(Peer& peer, Step& step) {
  const CommandLink& link = peer.commands;
  if (!link.is_up() || !step.self.names.has_left(peer.address.host, link.remote_host())) return;
  if (peer.identity == Identity::member && link.silence(step.now) < step.self.periods.ping) return;
  peer.commands.drop(step.now, step.out);
  peer.messages.drop(step.now, step.out);
}

// The primary has restarted without writes that this member has. A member that follows the primary
// tells it so itself; any other would take our order to follow as the decision of a failover.
bool keeps_lost_writes(const Peer& primary, const Peer& peer) {
  if (!primary.info || primary.info->is_replica || primary.info->is_loading ||
      !has_marked_history(*primary.info) || !peer.info || peer.identity != Identity::member)
    return false;
  const Info& info = *peer.info;
  if (!info.has_keys || (info.is_replica && info.primary == primary.address) ||
      !is_of_group(info, primary.member_replid))
    return false;
  const auto before = quorum::Lineage::of(primary.member_replid);
  const auto present = quorum::Lineage::of(primary.info->replid);
  if (present.group != before.group) return primary.info->started_empty;
  const std::uint32_t term = quorum::Lineage::of(info.replid).term;
  return present.term < before.term &&
         std::pair(present.term, primary.info->previous_end) < std::pair(term, info.offset);
}

void judge_losses(Group& group, Step& step) {
  Peer& primary = group.primary;
  primary.has_lost_writes = false;
  for (Peer& peer : group.replicas) {
    const bool kept = std::exchange(peer.keeps_lost_writes, keeps_lost_writes(primary, peer));
    if (!peer.keeps_lost_writes) continue;
    if (!kept) step.announce(Level::warning, "+keeps-lost-writes", group, peer);
    // Later a failover would cost the writes that the primary has taken meanwhile.
    const bool is_cheap = primary.info->uptime < kJustStarted || !primary.info->has_keys;
    if (is_cheap && !peer.is_down() && peer.info->priority != 0) primary.has_lost_writes = true;
  }
}

}  // namespace

void note_process(Peer& peer, const Info& info, const Step& step) {
  if (peer.info && peer.info->run_id == info.run_id) return;
  if (peer.info && peer.identity == Identity::member) peer.member_replid = peer.info->replid;
  peer.identity = Identity::unknown;
  peer.met_at = step.now;
}

void judge_identities(Group& group, Step& step) {
  group.for_each_peer([&](Peer& peer) {
    if (!peer.is_data()) return;
    leave_old_address(peer, step);
    if (peer.identity == Identity::member || !peer.info) return;
    const Identity before = std::exchange(peer.identity, identity_of(group, peer, step));
    if ((before == Identity::stranger) != (peer.identity == Identity::stranger))
      step.announce(Level::warning, before == Identity::stranger ? "-stranger" : "+stranger", group,
                    peer);
    if (peer.identity == Identity::unknown)
      step.self.names.ask_again(peer.address.host, peer.met_at, step.now, step.out);
  });
  judge_losses(group, step);
}

bool has_joined_other_group(const Group& group, const Peer& replica) {
  const Info& info = *replica.info;
  const Peer& primary = group.primary;
  const auto is_source = [&](const Peer& other) { return other.address == info.primary; };
  if (!info.is_replica || is_source(primary) || std::ranges::any_of(group.replicas, is_source))
    return false;
  if (!primary.info) return info.is_link_up;
  return !is_of_group(info, primary.info->replid) && !is_of_group(info, primary.member_replid) &&
         !is_of_group(info, primary.info->previous_replid) &&
         (info.is_link_up || has_marked_history(info));
}

bool may_order(const Peer& peer) {
  return peer.commands.is_up() && peer.identity == Identity::member && peer.is_info_current;
}

bool is_unfit(const Peer& primary) {
  return primary.identity == Identity::stranger || primary.has_lost_writes ||
         (primary.info && primary.info->is_behind);
}

}  // namespace banyan::sentinel
