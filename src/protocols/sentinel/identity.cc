#include "protocols/sentinel/identity.h"

#include <algorithm>

#include "protocols/quorum/lineage.h"

namespace banyan::sentinel {
namespace {

using Identity = Peer::Identity;
constexpr Duration kWitnessWait = 1s;  // for a replica to answer INFO

bool has_marked_history(const Info& info) { return quorum::Lineage::of(info.replid).is_marked; }

bool is_of_group(const Info& info, const quorum::History& other) {
  const auto group_of = [](const quorum::Position& end) {
    return quorum::Lineage::of(end.replid).group;
  };
  return std::ranges::any_of(info.history.line, [&](const quorum::Position& end) {
    return !group_of(end).empty() && std::ranges::count(other.line, group_of(end), group_of) > 0;
  });
}

// The last process at its address had the primary's lineage, so the primary has lost nothing to it.
bool has_brought_other_data(const Group& group, const Peer& peer) {
  const Info& info = *peer.info;
  return &peer != &group.primary && info.has_only_loaded && info.has_keys &&
         has_marked_history(info) && group.primary.info && !is_restored(group.primary) &&
         has_marked_history(*group.primary.info) &&
         is_of_group(*group.primary.info, peer.member_history);
}

// A server that was made from a backup has the group's lineage. But a primary that restarts brings
// no writes that the group never had, and no later term.
bool has_left_group(const Group& group, const Peer& peer) {
  const Info& info = *peer.info;
  if (info.is_replica || info.history.is_guess || info.has_quorum) return false;
  const auto has_diverged = [&](const quorum::History& other) {
    return (peer.identity == Identity::stranger || other.id() == peer.member_history.id()) &&
           quorum::compare(info.history, other) == quorum::Relation::diverged;
  };
  // What we know of the last process may be older than what we know of its replicas.
  const auto is_witness = [&](const Peer& replica) {
    return replica.info && replica.info->is_replica && !replica.info->history.is_guess &&
           has_diverged(replica.info->history);
  };
  if (!has_diverged(peer.member_history) && std::ranges::none_of(group.replicas, is_witness))
    return false;
  if (peer.identity == Identity::stranger) return true;
  const auto was_followed = [&](const Peer& replica) {  // by its last process, unseen by us
    return replica.info && info.history.has_followed(replica.info->replid) &&
           !peer.member_history.has_followed(replica.info->replid);
  };
  if (std::ranges::any_of(group.replicas, was_followed)) return false;
  const bool has_later_term =
      quorum::Lineage::of(info.replid).term > quorum::Lineage::of(peer.member_history.id()).term;
  return &peer == &group.primary && (info.tenure == quorum::Tenure::restarted || has_later_term);
}

bool is_known_id(const Group& group, Bytes replid) {
  const auto knows = [&](const Peer& each) {
    return each.member_history.has_followed(replid) ||
           (each.identity == Identity::member && each.info->history.has_followed(replid));
  };
  return knows(group.primary) || std::ranges::any_of(group.replicas, knows);
}

// If the process follows no member, and has brought writes that were made after its data had left
// the group, returns the position at which they left.
const quorum::Position* find_fork(const Group& group, const Peer& peer) {
  const Info& info = *peer.info;
  const auto& [line, last_write, is_guess] = info.history;
  const bool follows_member =
      info.is_replica && (info.primary == group.primary.address ||
                          std::ranges::count(group.replicas, info.primary, &Peer::address) > 0);
  if (&peer == &group.primary || follows_member || is_guess || !has_marked_history(info) ||
      !last_write || is_known_id(group, last_write->replid))
    return nullptr;
  const auto fork = std::find_if(line.rbegin(), line.rend(), [&](const quorum::Position& end) {
    return is_known_id(group, end.replid);
  });
  if (fork == line.rend() || fork == line.rbegin()) return nullptr;
  // A primary has made the writes under its present id at this address, as a member may do.
  const auto brought = info.is_replica ? line.rbegin() : std::next(line.rbegin());
  return brought->offset > fork->offset ? &*fork : nullptr;
}

// Tells a server that was made from a backup from a member that has led while we could not see it.
// Such a member was a primary or has been promoted, and it continues the data that it had.
bool is_clone(const Group& group, const Peer& peer) {
  const quorum::Position* const fork = find_fork(group, peer);
  if (!fork || peer.is_clone) return fork != nullptr;
  const auto term_of = [](Bytes replid) { return quorum::Lineage::of(replid).term; };
  const std::uint32_t term = term_of(peer.info->replid);
  const bool is_promoted = term > term_of(fork->replid);
  if (!peer.member_history.line.empty())
    return (peer.was_replica && !is_promoted) ||
           (!peer.member_history.is_guess &&
            !quorum::has_all_of(peer.info->history, peer.member_history));
  // We have never seen the member. A former primary has an earlier term than its successor.
  const Peer& primary = group.primary;
  return primary.identity == Identity::member && !is_promoted &&
         term == term_of(primary.info->replid) && !is_restored(primary) && !outdoes(peer, primary);
}

bool is_related(const Group& group, const Peer& peer) {
  const Info& info = *peer.info;
  if (has_left_group(group, peer)) return false;
  if (info.is_behind && info.tenure == quorum::Tenure::blank) return true;
  if (is_of_group(info, peer.member_history)) return true;
  if (is_restored(group.primary) && is_of_group(info, group.primary.member_history)) return true;
  if (has_brought_other_data(group, peer)) return false;
  const auto is_kin = [&](const Peer& other) {
    if (&other == &peer) return false;
    if (info.is_replica && info.primary == other.address) return true;
    return other.identity == Identity::member && other.info &&
           is_of_group(info, other.info->history);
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
            is_of_group(*info, peer.member_history));
  });
}

// Only a replica with the group's keys can show that a new process at the primary's address is a
// stranger. Its last INFO may be older than those keys, so the verdict waits for a new one.
bool awaits_witness(const Group& group, const Peer& peer, AwakeInstant now) {
  if (&peer != &group.primary || peer.member_history.line.empty() || !peer.info->has_keys)
    return false;
  return now - peer.met_at < kWitnessWait &&
         std::ranges::any_of(
             group.replicas,
             [&](const Peer& replica) {
               return replica.commands.is_up() && (!replica.info || replica.info_at < peer.met_at);
             });
}

// Of a process that is not related to any member.
bool is_foreign(const Group& group, const Peer& peer) {
  const Info& info = *peer.info;
  if (peer.identity == Identity::stranger) return true;
  if (!has_witness(group, peer)) return false;
  // A Redis that has restarted has forgotten its history. Only the place of one of ours tells.
  if (!has_marked_history(info) && !quorum::Lineage::of(peer.member_history.id()).is_marked)
    return false;
  if (info.is_replica) return info.is_link_up || info.has_keys;
  return info.has_keys && info.tenure != quorum::Tenure::blank;
}

Identity identity_of(const Group& group, const Peer& peer, const Step& step) {
  if (peer.info->is_loading) return peer.identity;
  const bool may_tell = &peer == &group.primary || group.primary.is_down() ||
                        group.primary.identity != Identity::unknown;
  const bool is_confirmed =
      step.self.names.has_address(peer.address.host, peer.commands.remote_host(), peer.met_at);
  if (is_restored(peer)) return is_confirmed ? Identity::member : Identity::unknown;
  if (!may_tell && find_fork(group, peer)) return Identity::unknown;
  // A replica may have followed these data since its last INFO, as it does after a restore.
  if (has_left_group(group, peer) && awaits_witness(group, peer, step.now)) return peer.identity;
  const bool is_kin = is_related(group, peer);
  if (!is_kin && is_foreign(group, peer)) return Identity::stranger;
  if (awaits_witness(group, peer, step.now)) return Identity::unknown;
  if (is_kin) return Identity::member;
  return may_tell && is_confirmed ? Identity::member : Identity::unknown;
}

void set_identity(const Group& group, Peer& peer, Identity identity, Step& step) {
  const bool was_stranger = std::exchange(peer.identity, identity) == Identity::stranger;
  if (was_stranger != (identity == Identity::stranger))
    step.announce(Level::warning, was_stranger ? "-stranger" : "+stranger", group, peer);
}

// The name leads elsewhere now. A member that still answers has two addresses.
void leave_old_address(Peer& peer, Step& step) {
  const CommandLink& link = peer.commands;
  if (!link.is_up() || !step.self.names.has_left(peer.address.host, link.remote_host())) return;
  if (peer.identity == Identity::member && link.silence(step.now) < step.self.periods.ping) return;
  peer.commands.drop(step.now, step.out);
  peer.messages.drop(step.now, step.out);
}

// A member that does not follow the primary cannot claim its role. Beside a primary without a past,
// only a member of its last process counts: a person may be adding a server with other data.
void judge_losses(Group& group, Step& step) {
  Peer& primary = group.primary;
  const auto better = std::ranges::find_if(group.replicas, [&](const Peer& peer) {
    return may_order(peer) && !peer.is_down() && peer.info->priority != 0 &&
           outdoes(peer, primary) && has_marked_history(*primary.info) &&
           (is_of_group(*peer.info, primary.info->history) ||
            is_of_group(*peer.info, primary.member_history));
  });
  // The primary may have taken a write since its last INFO, and then it keeps its role.
  primary.is_doubted = better != group.replicas.end();
  const bool had_lost = primary.has_lost_writes;
  primary.has_lost_writes = primary.is_doubted && (had_lost || primary.info_at == step.now);
  if (primary.has_lost_writes && !had_lost)
    step.announce(Level::warning, "+keeps-lost-writes", group, *better);
}

}  // namespace

void note_process(Peer& peer, const Info& info, const Step& step) {
  if (peer.info && peer.info->run_id == info.run_id) return;
  if (peer.info && peer.identity == Identity::member) {
    peer.member_history = peer.info->history;
    peer.was_replica = peer.info->is_replica;
  }
  peer.is_clone = false;
  peer.identity = Identity::unknown;
  peer.met_at = step.now;
}

void note_sentinel_id(const Group& group, Peer& sentinel, const resp::Value& reply, Step& step) {
  const bool is_other = is_run_id(reply.text) && reply.text != sentinel.run_id;
  sentinel.is_info_current = true;
  set_identity(group, sentinel, is_other ? Identity::stranger : Identity::member, step);
}

void judge_identities(Group& group, Step& step) {
  group.for_each_peer([&](Peer& peer) {
    if (!peer.is_data()) return;
    leave_old_address(peer, step);
    if (peer.identity == Identity::member || !peer.info) return;
    const bool was_clone = std::exchange(peer.is_clone, is_clone(group, peer));
    if (was_clone && !peer.is_clone) set_identity(group, peer, Identity::unknown, step);
    set_identity(group, peer, peer.is_clone ? Identity::stranger : identity_of(group, peer, step),
                 step);
    if (peer.identity == Identity::unknown)
      step.self.names.ask_again(peer.address.host, peer.met_at, step.now, step.out);
  });
  judge_losses(group, step);
}

bool is_restored(const Peer& peer) {
  return peer.kind == Peer::Kind::primary && peer.info && peer.info->is_restored;
}

bool has_joined_other_group(const Group& group, const Peer& replica) {
  const Info& info = *replica.info;
  const Peer& primary = group.primary;
  const auto is_source = [&](const Peer& other) { return other.address == info.primary; };
  if (!info.is_replica || is_source(primary) || std::ranges::any_of(group.replicas, is_source))
    return false;
  if (!primary.info) return info.is_link_up;
  return !is_of_group(info, primary.info->history) && !is_of_group(info, primary.member_history) &&
         (info.is_link_up || has_marked_history(info));
}

bool outdoes(const Peer& peer, const Peer& primary) {
  return primary.info && !primary.info->is_loading && !primary.info->has_quorum && peer.info &&
         (peer.info->has_keys || !peer.info->history.is_guess || primary.info->is_behind) &&
         quorum::gives_way(primary.info->history, primary.info->tenure, peer.info->history);
}

bool may_order(const Peer& peer) {
  return peer.commands.is_up() && peer.identity == Identity::member && peer.is_info_current;
}

bool is_unfit(const Peer& primary) {
  return primary.identity == Identity::stranger || primary.has_lost_writes ||
         (primary.info && primary.info->is_behind);
}

const quorum::History& served_history(const Peer& primary) {
  const bool serves = primary.info && !primary.info->is_loading && !primary.info->has_only_loaded &&
                      !is_unfit(primary);
  return serves ? primary.info->history : primary.member_history;
}

}  // namespace banyan::sentinel
