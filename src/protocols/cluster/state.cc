#include "protocols/cluster/state.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/check.h"

namespace banyan::cluster {

std::string Node::label() const {
  std::string known = labels.node_name;
  if (!address.host.empty())
    known += fmt::format("{}{}:{}", known.empty() ? "" : " at ", address.host,
                         address.client_port(address.port == 0));
  return known.empty() ? id.str() : fmt::format("{} ({})", id.text(), known);
}

std::string State::label_of(const NodeId& node) const {
  const Node* const found = find(node);
  return found != nullptr ? found->label() : node.str();
}

Node* State::find(const NodeId& node) {
  const auto found = nodes.find(node);
  return found == nodes.end() ? nullptr : &found->second;
}

Node* State::owner(Slot slot) {
  for (auto& [name, node] : nodes)
    if (node.slots.has(slot)) return &node;
  return nullptr;
}

const Node& State::leader_of(const Node& node) const {
  const Node* at = &node;
  for (std::size_t steps = 0; steps < nodes.size(); ++steps) {
    const Node* above = find(at->primary);
    if (!above) break;
    at = above;
  }
  return *at;
}

const NodeId& State::shard_of(const Node& node) const {
  const Node& leader = leader_of(node);
  return leader.shard.is_none() ? leader.id : leader.shard;
}

std::size_t State::voters() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(nodes, [](const auto& each) { return each.second.is_voter(); }));
}

void Step::see_epoch(Epoch epoch) {
  if (epoch <= state.current_epoch) return;
  state.current_epoch = epoch;
  changed();
}

void Step::send(const Node& node, Message message) {
  if (!node.is_connected) return;
  out.push_back(Send{{node.link}, std::make_shared<const Message>(std::move(message))});
}

void Step::send_all(const Message& message) {
  const auto shared = std::make_shared<const Message>(message);
  for (const auto& [name, node] : state.nodes)
    if (node.is_connected && !node.has(kHandshake)) out.push_back(Send{{node.link}, shared});
}

Message Step::message(MessageType type) {
  const Told& told = state.told;
  const Node& me = self();
  const auto role = told.primary.is_none() ? kPrimary : kReplica;
  Header header{
      .type = type,
      .sender = state.id,
      .primary = told.primary,
      .address = me.address,
      .flags = static_cast<std::uint16_t>(role | kMyself | kExtensions | (me.flags & kNoFailover)),
      .current_epoch = told.current_epoch,
      .config_epoch = told.config_epoch,
      .slots = told.slots,
      .offset = state.data.told_offset(),
      .is_ok = state.is_ok,
      .message_flags = kHasExtensions,
      .statement = state.statement,
      .won_epoch = told.won_epoch,
      .unpacks = true};
  header.address.host = state.settings.announced.host;
  const bool is_paused = me.is_primary() && state.handover.offset &&
                         real + state.settings.quiet_time() < state.handover.until;
  if (is_paused) {
    header.message_flags |= kPaused;
    header.offset = *state.handover.offset;
  }
  return {.header = std::move(header)};
}

void Step::end_handover() {
  if (!state.handover.replica.is_none()) out.push_back(ResumeWrites{});
  state.handover = {};
}

Told tell(const State& state) {
  const Node& me = state.self();
  const Node* source = me.is_primary() ? &me : state.find(me.primary);
  Told told{.current_epoch = state.current_epoch, .primary = me.primary};
  if (me.is_primary()) {
    told.won_epoch = me.won_epoch;
    told.open_slots = state.open_slots;
  }
  if (source) {
    told.config_epoch = source->config_epoch;
    told.slots = source->slots;
    source->released.for_each([&](Slot slot) { told.slots.remove(slot); });
  }
  return told;
}

Configuration write_down(const State& state, Time now, AwakeInstant awake) {
  const auto wall_before = [&](Duration ago) {
    return now.wall - std::chrono::duration_cast<std::chrono::milliseconds>(ago).count();
  };
  Configuration result{.open_slots = state.open_slots,
                       .current_epoch = state.current_epoch,
                       .vote_epoch = state.ballot.last().epoch,
                       .feeder = state.self().feeder,
                       .won_epoch = state.self().won_epoch};
  if (state.grant) {
    GrantedSlots left{state.grant->to, state.grant->epoch, {}};  // some may have been claimed
    state.grant->slots.for_each([&](Slot slot) {
      if (state.self().slots.has(slot)) left.slots.add(slot);
    });
    if (!left.slots.empty()) result.grant = std::move(left);
  }
  for (const auto& [id, node] : state.nodes) {
    const bool is_me = id == state.id;
    result.nodes.push_back(
        {.id = id,
         .address = node.address,
         .labels = node.labels,
         .shard = state.shard_of(node),
         .flags = static_cast<std::uint16_t>(node.flags & ~(kMeet | kMigrateTo | kExtensions)),
         .primary = node.primary,
         .ping_sent = node.waiting_since && !is_me ? wall_before(awake - *node.waiting_since) : 0,
         .pong_received = is_me ? 0 : wall_before(now.instant - node.heard_at),
         .config_epoch = node.is_primary() ? node.config_epoch : Epoch{},
         .is_connected = node.is_connected || is_me,
         .slots = node.slots,
         .predecessors = node.predecessors});
  }
  return result;
}

void restore(const Configuration& configuration, Instant now, AwakeInstant awake, State& state) {
  for (const KnownNode& known : configuration.nodes) {
    Node& node = state.nodes[known.id];
    node.id = known.id;
    node.address = known.address;
    node.labels = known.labels;
    // Version 47c6fe5 wrote separate ids for replicas.
    if (known.primary.is_none() && known.shard != known.id) node.shard = known.shard;
    // A node that was silent must be found silent again. A failure that a majority agreed on holds
    // until the node answers.
    node.flags = static_cast<std::uint16_t>(known.flags & ~kSilent);
    node.primary = known.primary;
    node.config_epoch = node.shown_epoch = node.won_epoch = known.config_epoch;
    node.slots = known.slots;
    node.predecessors = known.predecessors;
    node.created_at = node.failed_at = awake;
    node.is_replaced_soon = true;  // its replicas have had their time while we were down
    node.heard_at = now;
  }
  for (auto& [id, node] : state.nodes) {
    Node* primary = state.find(node.primary);
    if (!primary) continue;
    primary->set(kMigrateTo, true);
    node.shown_epoch = primary->config_epoch;  // it said so itself
  }
  Node& me = state.self();
  me.feeder = configuration.feeder;
  // A primary without a predecessor has won no election, however high its epoch is.
  const bool is_known = configuration.won_epoch != Epoch{} || me.predecessors.empty();
  if (is_known) me.won_epoch = configuration.won_epoch;
  state.open_slots = configuration.open_slots;
  std::ranges::sort(state.open_slots);
  state.is_fed = !configuration.myself().primary.is_none();
  state.current_epoch = configuration.current_epoch;
  state.ballot = quorum::Ballot({configuration.vote_epoch, {}});
  CHECK(state.find(state.id));
  if (const auto& grant = configuration.grant) {
    state.grant = Grant{grant->to, grant->epoch, grant->slots, 0};
    state.self().released = grant->slots;
  }
}

}  // namespace banyan::cluster
