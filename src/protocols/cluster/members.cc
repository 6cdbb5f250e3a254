#include "protocols/cluster/members.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "protocols/cluster/failures.h"
#include "protocols/cluster/links.h"

namespace banyan::cluster {
namespace {

constexpr Duration kInvitedHandshakeExtra = 15s;
constexpr Duration kJoiningTime = 15s, kFirstCallTime = 500ms;

constexpr std::uint64_t kBanSecondsMax = std::numeric_limits<std::int32_t>::max();
constexpr std::uint16_t kRoleFlags = kPrimary | kReplica | kNoFailover;

NodeId random_id(Rng& rng) {
  std::string text;
  while (text.size() < NodeId::kBytes) text += fmt::format("{:016x}", rng.next());
  return NodeId::parse(Bytes(text).substr(0, NodeId::kBytes)).value();
}

Node& add_node(const NodeId& id, const Address& address, Step& step) {
  Node& node = step.state.nodes[id];
  node.id = id;
  node.address = address;
  node.created_at = step.now;
  node.heard_at = step.real;
  node.note_change(step.now);
  return node;
}

void move_to(Node& node, const Address& address, Step& step) {
  if (node.address == address && !node.has(kNoAddress)) return;
  node.address = address;
  node.note_change(step.now);
  node.set(kNoAddress, false);
  drop_link(node, step);
  step.log(Level::notice, fmt::format("Node {} has moved to the address {}:{}.", node.id.text(),
                                      address.host, address.port));
  if (step.state.fed_by == node.id) step.out.push_back(Follow{step.self().primary, address});
  step.changed();
}

Address address_of(const Header& header, const std::string& host) {
  Address address = header.address;
  if (address.host.empty()) address.host = host;
  return address;
}

}  // namespace

Result<> greet(const Address& address, bool is_invited, Step& step) {
  const int port = std::max(address.port, address.tls_port);
  if (address.host.empty() || port < 1 || address.bus_port < 1)
    return fail(fmt::format("Invalid node address specified: {}:{}", address.host, port));
  std::size_t handshakes = 0;
  for (const auto& [id, node] : step.state.nodes) {
    if (!node.has(kHandshake)) continue;
    ++handshakes;
    if (node.address == address) return {};  // under way
  }
  if (handshakes >= kHandshakesMax) return fail("Too many handshakes are in progress");
  Node& node = add_node(random_id(step.state.rng), address, step);
  node.flags = static_cast<std::uint16_t>(is_invited ? kHandshake : kHandshake | kMeet);
  // The other node sends no second MEET once it has our answer. If this handshake failed, it would
  // know the cluster, and the cluster would never know it.
  if (is_invited) node.created_at += kInvitedHandshakeExtra;
  return {};
}

Node* on_introduced(Node& called, const Header& header, const std::string& host, Step& step) {
  if (called.id == header.sender) return &called;
  if (!called.has(kHandshake)) {
    called.set(kNoAddress, true);
    note_link_error(called, "another node answers at this address", step);
    drop_link(called, step);
    step.changed();
    return nullptr;
  }
  Node* known = step.state.find(header.sender);
  if (known || header.sender == step.state.id) {
    if (known && known != &step.self()) update_address(*known, header, host, step);
    remove_node(called.id, step);
    return nullptr;
  }
  auto entry = step.state.nodes.extract(called.id);
  entry.key() = entry.mapped().id = header.sender;
  Node& node = step.state.nodes.insert(std::move(entry)).position->second;
  node.flags = static_cast<std::uint16_t>(header.flags & kRoleFlags);
  node.marks = header.marks;  // its next message may come only after several seconds
  node.note_change(step.now);
  if (step.state.banned.erase(node.id) != 0) node.readmitted_at = step.now;
  const auto is_member = [](const auto& each) { return !each.second.has(kHandshake); };
  if (std::ranges::count_if(step.state.nodes, is_member) == 2)
    step.state.joining_until = step.now + kJoiningTime;
  step.state.links[node.link] = node.id;
  step.changed();
  return &node;
}

void update_address(Node& node, const Header& header, const std::string& host, Step& step) {
  move_to(node, address_of(header, host), step);
}

void on_gossip(Node& sender, const Gossip& gossip, Step& step) {
  State& state = step.state;
  const Labels labels = sender.labels;
  sender.labels.hostname = gossip.labels.hostname;
  if (!gossip.shard.is_none()) {  // else it does not know yet that we understand more
    sender.labels = gossip.labels;
    sender.reads_client_ipv4 = !gossip.has_secret;
    if (sender.is_primary() && sender.shard != gossip.shard) {
      sender.shard = gossip.shard;
      step.changed();
    }
    sender.priority = gossip.priority;
    sender.feeder = gossip.feeder;
  }
  sender.copy = gossip.copy;
  if (sender.labels != labels) step.changed();
  for (const Forgotten& forgotten : gossip.forgotten) {
    const Node* node = state.find(forgotten.id);
    if (!node || forgotten.id == state.id || step.self().primary == forgotten.id) continue;
    if (forgotten.id == sender.id) continue;
    const std::chrono::seconds ban(std::min<std::uint64_t>(forgotten.seconds, kBanSecondsMax));
    if (node->readmitted_at && step.now + ban <= *node->readmitted_at + state.settings.ban)
      continue;
    state.banned[forgotten.id] = step.now + ban;
    remove_node(forgotten.id, step);
  }
  for (const NodeId& id : gossip.ended)
    if (Node* node = state.find(id); node && id != state.id) on_end_report(*node, sender, step);
  for (const GossipEntry& entry : gossip.entries) {
    if (entry.id == state.id) continue;
    const bool is_down = (entry.flags & (kSilent | kFailed)) != 0;
    const bool has_address = (entry.flags & kNoAddress) == 0 && !entry.address.host.empty();
    if (Node* node = state.find(entry.id)) {
      if (node->has(kHandshake)) continue;
      on_report(*node, sender, is_down, step);
      // We cannot reach the node, but the sender can.
      if (!is_down && has_address && node->has(kSilent | kFailed | kNoAddress))
        move_to(*node, entry.address, step);
    } else if (has_address && !state.banned.contains(entry.id)) {
      Node& added = add_node(entry.id, entry.address, step);
      added.flags = static_cast<std::uint16_t>(entry.flags & kRoleFlags);
      added.may_not_know_us = step.now < state.joining_until;
      step.changed();
    }
  }
}

Result<> forget(const NodeId& id, Step& step) {
  if (id == step.state.id) return fail("I tried hard but I can't forget myself...");
  if (!step.state.find(id)) return fail("Unknown node " + id.str());
  if (step.self().primary == id) return fail("Can't forget my master!");
  step.state.banned[id] = step.now + step.state.settings.ban;
  remove_node(id, step);
  return {};
}

void remove_node(const NodeId& id, Step& step) {
  Node* node = step.state.find(id);
  CHECK(node && id != step.state.id);
  drop_link(*node, step);
  std::erase_if(step.state.open_slots, [&](const OpenSlot& open) { return open.other == id; });
  step.state.nodes.erase(id);
  step.changed();
}

// Only an answer on the present link proves that the member, and no stranger, has this address.
void introduce_self(Step& step) {
  if (step.now >= step.state.joining_until + kJoiningTime) return;
  for (auto& [id, node] : step.state.nodes) {
    if (node.its_link != 0) node.may_not_know_us = false;
    if (!node.may_not_know_us || !node.is_connected || node.waiting_since ||
        step.now - node.created_at < kFirstCallTime)
      continue;
    node.may_not_know_us = false;
    node.set(kMeet, true);
    ping(node, step);
  }
}

void end_overdue(Step& step) {
  std::erase_if(step.state.banned, [&](const auto& ban) { return ban.second <= step.now; });
  const Duration patience = std::max<Duration>(step.state.settings.node_timeout, 1s);
  std::vector<NodeId> overdue;
  for (const auto& [id, node] : step.state.nodes)
    if (node.has(kHandshake) && step.now - node.created_at > patience) overdue.push_back(id);
  for (const NodeId& id : overdue) remove_node(id, step);
}

}  // namespace banyan::cluster
