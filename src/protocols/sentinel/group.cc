#include "protocols/sentinel/group.h"

#include <fmt/format.h>

#include <algorithm>

namespace banyan::sentinel {
namespace {

template <class Condition>
Peer* find_in(std::list<Peer>& peers, Condition&& condition) {
  const auto found = std::ranges::find_if(peers, condition);
  return found == peers.end() ? nullptr : &*found;
}

}  // namespace

Peer* Group::find(PeerId id) {
  const auto has_id = [id](const Peer& peer) { return peer.id == id; };
  if (has_id(primary)) return &primary;
  if (Peer* replica = find_in(replicas, has_id)) return replica;
  return find_in(sentinels, has_id);
}

Peer* Group::find_replica(const Address& address) {
  return find_in(replicas, [&](const Peer& peer) { return peer.address == address; });
}

Peer* Group::find_sentinel(const std::string& run_id) {
  return find_in(sentinels, [&](const Peer& peer) { return peer.run_id == run_id; });
}

const Peer* Group::promoted() const {
  const auto found = std::ranges::find(replicas, failover.promoted, &Peer::id);
  return found == replicas.end() ? nullptr : &*found;
}

const Peer& Group::leader() const {
  const Peer* next = failover.state == Failover::State::reconfigure_replicas ? promoted() : nullptr;
  return next ? *next : primary;
}

// A Sentinel that has lost its state, or has yet to meet the others, must not pass for a majority.
// It assumes that the number which it expects is one.
std::size_t Group::electorate() const {
  const std::size_t known = 1 + sentinels.size();
  return lacks_sentinels() ? 2 * sentinels_min - 1 : known;
}

void Step::see_epoch(Epoch epoch, const Group& group) {
  if (epoch <= self.current_epoch) return;
  self.current_epoch = epoch;
  if (!self.reserve.covers(epoch)) self.reserve.extend(epoch);
  self.promises.make();
  announce_text(Level::warning, "+new-epoch", group, std::to_string(number(epoch)));
}

void Step::announce(Level level, const char* name, const Group& group, const Peer& peer,
                    const std::string& more) {
  const Address address = self.told(peer.address);
  const std::string at = to_string(address);
  std::string text;
  if (peer.kind == Peer::Kind::primary) {
    text = fmt::format("master {} {}", group.settings.name, at);
  } else {
    const std::string named = peer.kind == Peer::Kind::sentinel && !peer.run_id.empty()
                                  ? peer.run_id
                                  : fmt::format("{}:{}", address.host, address.port);
    text = fmt::format("{} {} {} @ {} {}", to_string(peer.kind), named, at, group.settings.name,
                       to_string(self.told(group.primary.address)));
  }
  if (!more.empty()) text += ' ' + more;
  announce_text(level, name, group, std::move(text));
}

void Step::announce_text(Level level, const char* name, const Group& group, std::string text) {
  const std::string& script = group.settings.notification_script;
  if (level == Level::warning && !script.empty()) self.scripts.add({script, name, text}, now);
  out.push_back(Announce{level, name, std::move(text)});
}

void Step::tell_clients(const Group& group, bool is_leader, const Address& to) {
  const std::string& script = group.settings.client_reconfig_script;
  if (script.empty()) return;
  const Address from = self.told(group.primary.address), next = self.told(to);
  self.scripts.add({script, group.settings.name, is_leader ? "leader" : "observer", "start",
                    from.host, std::to_string(from.port), next.host, std::to_string(next.port)},
                   now);
}

Address Step::ours(const Group& group, const Address& address) const {
  if (self.names.is_empty() || group.primary.address == address) return address;
  const auto is_it = [&](const Peer& peer) { return self.names.are_same(peer.address, address); };
  if (is_it(group.primary)) return group.primary.address;
  const auto replica = std::ranges::find_if(group.replicas, is_it);
  return replica == group.replicas.end() ? address : replica->address;
}

std::string Self::client_name(LinkKind kind) const {
  return fmt::format("sentinel-{}-{}", run_id.substr(0, 8),
                     kind == LinkKind::commands ? "cmd" : "pubsub");
}

std::string command_name(const Group& group, const Peer& peer, const std::string& name) {
  const auto found = group.settings.renamed_commands.find(name);
  return peer.is_data() && found != group.settings.renamed_commands.end() ? found->second : name;
}

const char* to_string(Peer::Kind kind) {
  switch (kind) {
    case Peer::Kind::primary:
      return "master";
    case Peer::Kind::replica:
      return "slave";
    case Peer::Kind::sentinel:
      return "sentinel";
  }
  return "";
}

const char* to_string(Failover::State state) {
  switch (state) {
    case Failover::State::none:
      return "none";
    case Failover::State::wait_start:
      return "wait_start";
    case Failover::State::select_replica:
      return "select_slave";
    case Failover::State::send_no_one:
      return "send_slaveof_noone";
    case Failover::State::wait_promotion:
      return "wait_promotion";
    case Failover::State::reconfigure_replicas:
      return "reconf_slaves";
  }
  return "";
}

}  // namespace banyan::sentinel
