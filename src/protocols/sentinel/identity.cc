#include "protocols/sentinel/identity.h"

#include <algorithm>

#include "protocols/quorum/lineage.h"

namespace banyan::sentinel {
namespace {

using Identity = Peer::Identity;
// Clients may write to a member that has returned empty before we see it.
constexpr Duration kJustStarted = 30s;

bool has_marked_history(const Info& info) { return quorum::Lineage::of(info.replid).is_marked; }

bool is_of_group(const Info& info, const std::string& replid) {
  if (replid.find_first_not_of('0') == std::string::npos) return false;
  const std::string group = quorum::Lineage::of(replid).group;
  return !group.empty() && (quorum::Lineage::of(info.replid).group == group ||
                            quorum::Lineage::of(info.previous_replid).group == group);
}

bool is_related(const Group& group, const Peer& peer) {
  const Info& info = *peer.info;
  if ((info.is_behind && info.started_empty) || is_of_group(info, peer.member_replid)) return true;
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
}

bool may_order(const Peer& peer) {
  return peer.commands.is_up() && peer.identity == Identity::member && peer.is_info_current;
}

bool is_unfit(const Peer& primary) {
  return primary.identity == Identity::stranger || (primary.info && primary.info->is_behind);
}

}  // namespace banyan::sentinel
