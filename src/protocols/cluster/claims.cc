#include "protocols/cluster/claims.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/check.h"
#include "protocols/cluster/feed.h"

namespace banyan::cluster {
namespace {

void become_primary(Node& node, Step& step) {
  node.shard = step.state.leader_of(node).shard;
  node.predecessors.clear();
  if (!node.primary.is_none()) {
    if (const Node* old = step.state.find(node.primary)) node.predecessors = old->predecessors;
    std::erase(node.predecessors, node.id);
    node.predecessors.insert(node.predecessors.begin(), node.primary);
  }
  node.primary = {};
  node.set(kReplica, false);
  node.set(kPrimary, true);
  if (!node.predecessors.empty()) node.set(kMigrateTo, true);
  step.changed();
}

void release(Slot slot, Node& node, const Step& step) {
  if (node.released.empty()) node.released_at = step.real;
  node.released.add(slot);
}

void release_all_but(const SlotSet& claimed, Node& node, const Step& step) {
  const Instant since = node.released.empty() ? step.real : node.released_at;
  node.released = {};
  if (node.slots == claimed) return;
  node.released = node.slots.without(claimed);
  node.released_at = since;
}

// The node becomes a replica of its successor, so the slots that it had gained meanwhile move
// there, too.
void leave_slots(Node& node, Node& heir, Step& step) {
  const SlotSet left = node.slots;
  left.for_each([&](Slot slot) {
    change_owner(slot, &node, heir, step);
    if (heir.id != step.state.id) release(slot, heir, step);  // until it says so itself
  });
}

void become_replica(Node& node, const NodeId& primary, Step& step) {
  if (node.has(kReplica) && node.primary == primary) return;
  Node* heir = step.state.find(primary);
  if (heir && heir->succeeds(node.id)) leave_slots(node, *heir, step);
  node.primary = primary;
  node.predecessors.clear();
  node.set(kPrimary | kMigrateTo, false);
  node.set(kReplica, true);
  node.slots = node.released = {};
  if (Node* its_primary = step.state.find(primary)) its_primary->set(kMigrateTo, true);
  // The node has the data of the present history again.
  for (auto& [id, other] : step.state.nodes) std::erase(other.predecessors, node.id);
  step.changed();
}

// `is_succeeded`: another node has taken the claimant's place, and the claimant may not know it
// yet.
bool gives_way(const Node& holder, const Node& claimant, bool is_succeeded, Slot slot,
               const Step& step) {
  const bool is_released = holder.released.has(slot) && holder.id != step.state.id;
  if (is_released && step.real - holder.released_at > 2 * step.state.settings.node_timeout)
    return true;  // it does not want it
  if (holder.succeeds(claimant.id)) return false;
  // This node released the slot for a grant: its new owner claims it in a higher epoch.
  if (is_released && !is_succeeded) return true;
  if (claimant.succeeds(holder.id)) return true;
  return claimant.config_epoch > holder.config_epoch;
}

// Gives the claimant the slots that it may have. Returns the owners of the others.
std::set<NodeId> claim(Node& claimant, const SlotSet& slots, Step& step) {
  State& state = step.state;
  std::set<NodeId> others;
  if (claimant.slots == slots) return others;
  const bool is_succeeded = std::ranges::any_of(
      state.nodes, [&](const auto& each) { return each.second.succeeds(claimant.id); });
  Node* holder = nullptr;
  const NodeId leader = state.self().is_primary() ? state.id : state.self().primary;
  SlotSet lost;
  slots.without(claimant.slots).for_each([&](Slot slot) {
    if (!holder || !holder->slots.has(slot)) holder = state.owner(slot);
    if (holder && !gives_way(*holder, claimant, is_succeeded, slot, step))
      return void(others.insert(holder->id));
    if (holder && holder->id == leader) lost.add(slot);
    change_owner(slot, holder, claimant, step);
  });
  if (!lost.empty()) on_lost(lost, leader == state.id, claimant, step);
  return others;
}

// The successor of a primary gets all of its slots, also those that it does not claim.
void inherit(Node& heir, const SlotSet& claimed, Step& step) {
  Node* old = heir.predecessors.empty() ? nullptr : step.state.find(heir.predecessors.front());
  if (!old || !old->is_primary()) return;
  bool takes_its_place = false;
  claimed.for_each([&](Slot slot) { takes_its_place |= old->slots.has(slot); });
  if (!takes_its_place) return;
  SlotSet left = old->slots;
  claimed.for_each([&](Slot slot) { left.remove(slot); });
  left.for_each([&](Slot slot) {
    change_owner(slot, old, heir, step);
    release(slot, heir, step);
  });
}

Move move_of(const Node& primary, const State& state) {
  const Node& me = state.self();
  const Node* old = me.is_primary() ? &me : state.find(me.primary);
  const bool is_same_shard =
      old && (primary.succeeds(old->id) || (!old->shard.is_none() && old->shard == primary.shard));
  return is_same_shard ? Move::failover : Move::transfer;
}

void part_epochs(const Node& sender, Step& step) {
  const Node& me = step.self();
  const bool is_equal =
      me.is_primary() && sender.is_primary() && sender.config_epoch == me.config_epoch;
  const bool has_majority = me.slots.empty() || step.real < step.state.lease_until;
  if (is_equal && me.id < sender.id && has_majority) raise_epoch(step);
}

// On the link of the message that is being answered, if there is one.
void send_before_answer(const Node& to, Message message, Step& step) {
  if (!step.answers_on) return step.send(to, std::move(message));
  step.out.push_back(Send{*step.answers_on, std::make_shared<const Message>(std::move(message))});
}

}  // namespace

void send_update(const Node& to, const Node& about, Step& step) {
  const Told& told = step.state.told;
  const bool is_me = about.id == step.state.id;
  // Our role as a primary is not on disk yet.
  if (is_me && (!told.primary.is_none() || about.won_epoch > told.config_epoch)) return;
  Ownership ownership{is_me ? told.config_epoch : about.config_epoch, about.id,
                      is_me ? told.slots : about.slots};
  about.released.for_each([&](Slot slot) { ownership.slots.remove(slot); });
  Message message = step.message(MessageType::update);
  if (about.succeeds(to.id)) {
    message.header.message_flags |= kSucceeded;
    ownership.config_epoch = about.won_epoch;
  }
  message.body = std::move(ownership);
  send_before_answer(to, std::move(message), step);
}

namespace {

// Our primary has returned with the files of a time when it was our replica.
bool has_forgotten_its_rise(const Node& sender, const Header& header, const State& state) {
  return header.primary == state.id && state.self().primary == sender.id && !sender.slots.empty() &&
         header.config_epoch < sender.config_epoch;
}

// A primary has returned with a nodes.conf from before it gained slots. It takes their former
// owner for the present one, and no other node claims them, so clients would be sent in circles.
void remind_of_slots(const Node& sender, const Header& header, Step& step) {
  if (!header.marks.has_restarted || !header.primary.is_none() || !sender.is_primary() ||
      header.config_epoch >= sender.shown_epoch)
    return;
  bool has_forgotten = false;
  sender.slots.for_each([&](Slot slot) { has_forgotten |= !header.slots.has(slot); });
  if (!has_forgotten) return;
  Message message = step.message(MessageType::update);
  message.header.message_flags |= kForgotten;
  message.body = Ownership{sender.shown_epoch, sender.id, sender.slots};
  send_before_answer(sender, std::move(message), step);
}

// A replica of Redis 7.2 to 8.8 goes on following this node for ever if it hears of our new role
// before it hears the claim of the new primary. An UPDATE in front of our next ping prevents that.
void redirect_foreign_replicas(const Node& primary, Step& step) {
  const std::optional<LinkId> request = std::exchange(step.answers_on, std::nullopt);
  for (const auto& [id, node] : step.state.nodes)
    if (!node.is_ours && node.primary == step.state.id) send_update(node, primary, step);
  step.answers_on = request;
}

// No election could follow: to the other nodes, the slots have no owner any more.
void take_back(const Node& primary, Step& step) {
  const State& state = step.state;
  if (state.settings.no_failover || !(state.data.is_whole || state.inherits))
    return step.log(Level::warning,
                    "The primary has restarted from outdated files and now follows this replica, "
                    "which cannot take over. Send CLUSTER FAILOVER TAKEOVER to the node with the "
                    "best data, and give it the slots with CLUSTER ADDSLOTS.");
  step.log(Level::warning,
           fmt::format("The primary {} has restarted from outdated files and now follows this "
                       "replica, which therefore takes over the slots.",
                       primary.label()));
  step.see_epoch(quorum::next(state.current_epoch));
  take_over(state.current_epoch, step);
}

}  // namespace

void on_claims(Node& sender, const Header& header, bool is_newest, Step& step) {
  State& state = step.state;
  step.see_epoch(std::max(header.current_epoch, header.config_epoch));
  remind_of_slots(sender, header, step);
  // A replica that becomes a primary takes a higher epoch. So a message that says "primary" in the
  // epoch in which the sender is a replica is older.
  const bool is_old = header.statement < sender.statement ||
                      header.config_epoch < sender.shown_epoch ||
                      (header.config_epoch == sender.shown_epoch && header.primary.is_none() &&
                       !sender.is_primary());
  // An answer is newer than everything sent before our ping, but not than what arrived since.
  const bool is_proven = is_newest && sender.shown_at <= sender.answered_at;
  if (header.statement > sender.statement || is_proven) sender.statement = header.statement;
  if (is_old && !is_proven) return;
  if (header.config_epoch > sender.shown_epoch || header.primary != sender.primary)
    sender.shown_at = step.real;
  const Epoch before = sender.shown_epoch;
  // A new replica may report a lower epoch than it had as a primary. Keep the higher one, so that
  // delayed messages from its time as a primary are still recognised as old.
  sender.shown_epoch = std::max(sender.shown_epoch, header.config_epoch);
  if (!header.primary.is_none()) {
    if (header.primary == sender.id) return;
    if (is_proven && has_forgotten_its_rise(sender, header, state)) take_back(sender, step);
    on_update({header.config_epoch, header.primary, header.slots}, step);
    become_replica(sender, header.primary, step);
    return;
  }
  const bool is_heir = !sender.is_primary();
  if (is_heir) {
    become_primary(sender, step);
    // A redis-server may count old votes, and claim to be a primary in an earlier epoch. A node of
    // ours says which epoch it won: the old primary may have taken the same one for itself just
    // before it died, and must yield all the same.
    if (header.config_epoch <= before && header.won_epoch == Epoch{}) sender.predecessors.clear();
    sender.won_epoch = header.config_epoch;
  }
  if (header.won_epoch != Epoch{}) {
    sender.won_epoch = header.won_epoch;
    // The sender has been a replica since, and then won an election: its data are newer.
    for (auto& [id, other] : state.nodes)
      if (sender.slots != header.slots && other.won_epoch < header.won_epoch)
        std::erase(other.predecessors, sender.id);
  }
  // A predecessor that has won an election since then is no predecessor any more.
  std::erase_if(sender.predecessors, [&](const NodeId& id) {
    const Node* old = state.find(id);
    return old && old->won_epoch > sender.won_epoch;
  });
  if (sender.config_epoch != header.config_epoch) {
    sender.config_epoch = header.config_epoch;
    step.changed();
  }
  release_all_but(header.slots, sender, step);
  if (is_heir) inherit(sender, header.slots, step);
  const std::set<NodeId> others = claim(sender, header.slots, step);
  for (const NodeId& id : others) send_update(sender, state.nodes.at(id), step);
  const Node& me = step.self();
  // The sender claims slots that we took over from it, in an epoch as high as ours: other nodes may
  // believe it.
  if (others.contains(state.id) && me.succeeds(sender.id) && sender.config_epoch >= me.config_epoch)
    raise_epoch(step);
  part_epochs(sender, step);
}

void on_update(const Ownership& ownership, Step& step) {
  Node* node = step.state.find(ownership.id);
  if (!node || node == &step.self() || node->has(kHandshake)) return;
  if (ownership.config_epoch < node->shown_epoch) return;
  if (!node->is_primary()) {
    if (ownership.config_epoch == node->shown_epoch) return;
    become_primary(*node, step);
    node->won_epoch = ownership.config_epoch;
  }
  if (ownership.config_epoch > node->shown_epoch) {
    node->shown_at = step.real;
    release_all_but(ownership.slots, *node, step);
  }
  node->shown_epoch = node->config_epoch = ownership.config_epoch;
  step.see_epoch(ownership.config_epoch);
  claim(*node, ownership.slots, step);
}

void on_successor(const Ownership& ownership, Step& step) {
  Node& me = step.self();
  Node* successor = step.state.find(ownership.id);
  if (!successor || !me.succeeds(successor->id)) return on_update(ownership, step);
  // Each node has taken the other's place: the later winner has all data.
  if (ownership.config_epoch <= me.won_epoch) return;
  if (!successor->is_primary()) become_primary(*successor, step);
  std::erase(me.predecessors, successor->id);
  successor->predecessors = {me.id};
  successor->won_epoch = ownership.config_epoch;
  // Messages that it sent as a replica may still arrive.
  successor->shown_epoch = std::max(successor->shown_epoch, ownership.config_epoch);
  successor->shown_at = step.real;
  claim(*successor, ownership.slots, step);
}

void on_reminder(const Ownership& ownership, Step& step) {
  Node& me = step.self();
  if (ownership.id != me.id || !me.is_primary() || ownership.config_epoch <= me.config_epoch)
    return;
  step.log(
      Level::warning,
      fmt::format("This primary has started with an outdated cluster configuration file. It takes "
                  "back the slots that it owned in epoch {}, as reported by another node.",
                  number(ownership.config_epoch)));
  step.see_epoch(ownership.config_epoch);
  me.config_epoch = ownership.config_epoch;
  // In the later epoch it would win back the slots that it has given away meanwhile.
  const SlotSet remembered = me.slots;
  remembered.for_each([&](Slot slot) {
    if (ownership.slots.has(slot)) return;
    me.slots.remove(slot);
    me.released.remove(slot);
  });
  claim(me, ownership.slots, step);
  step.changed();
}

void change_owner(Slot slot, Node* from, Node& to, Step& step) {
  if (from) {
    from->slots.remove(slot);
    from->released.remove(slot);
  }
  to.slots.add(slot);
  step.changed();
}

void on_lost(const SlotSet& lost, bool were_mine, Node& taker, Step& step) {
  const Node* leader = were_mine ? &step.self() : step.state.my_primary();
  const auto drop = [&] {
    DropSlots dropped{lost};
    for (const OpenSlot& open : step.state.open_slots)
      if (were_mine && lost.has(open.slot)) dropped.migrating.push_back(open.slot);
    step.out.push_back(std::move(dropped));
  };
  if (!leader || !leader->slots.empty()) return drop();
  // The node that took the last slot may have got it later: look for the successor first.
  const auto successor = std::ranges::find_if(step.state.nodes, [&](const auto& each) {
    return each.second.succeeds(leader->id) && each.second.is_primary();
  });
  Node& to = successor == step.state.nodes.end() ? taker : successor->second;
  const bool is_all_it_has = to.slots.count() == lost.count();
  const bool may_leave_shard =
      step.state.settings.migrates_replicas && !step.state.settings.stays_in_shard;
  if (!may_leave_shard && !is_all_it_has && !to.succeeds(leader->id)) return drop();
  step.log(Level::notice, fmt::format("The slots of this node's shard have a new owner, so this "
                                      "node becomes a replica of {}.",
                                      to.label()));
  follow(to, step);
}

void follow(Node& primary, Step& step, bool is_ordered) {
  State& state = step.state;
  CHECK(primary.id != state.id);
  // A replaced primary has no complete copy: its last writes were never replicated. Exception: it
  // handed over to a replica that had them.
  const Node& me = step.self();
  const Move move = is_ordered ? Move::transfer : move_of(primary, state);
  const bool has_given =
      state.handover.offset && state.handover.replica == primary.id && !state.behind;
  const bool is_copy = me.is_primary() ? has_given : state.data.is_whole || state.inherits;
  state.inherits = is_copy && primary.succeeds(me.is_primary() ? me.id : me.primary);
  if (me.is_primary() && move == Move::failover) redirect_foreign_replicas(primary, step);
  step.end_handover();
  become_replica(step.self(), primary.id, step);
  state.open_slots.clear();
  state.grant.reset();
  state.expected = {};
  state.adopted.reset();
  state.election = {};
  state.data.is_whole = false;
  state.is_fed = true;
  state.fed_by = {};
  state.early_win.reset();
  keep_source(step, move);
}

void take_over(Epoch epoch, Step& step) {
  Node& me = step.self();
  Node* old = step.state.my_primary();
  CHECK(old && epoch > old->config_epoch);
  step.state.rises_until = step.real + 1s;
  if (old->has(kFailed)) {
    step.state.quiet_until = step.real + step.state.settings.quiet_time();
  } else if (!step.state.handover.offset) {  // CLUSTER FAILOVER TAKEOVER
    step.state.quiet_until = Instant::max();
  }
  become_primary(me, step);
  // Nodes that had taken this node's place before have lost it now.
  for (auto& [id, other] : step.state.nodes) std::erase(other.predecessors, me.id);
  me.feeder = step.state.fed_by = {};
  me.config_epoch = me.won_epoch = epoch;
  const SlotSet slots = old->slots;
  slots.for_each([&](Slot slot) { change_owner(slot, old, me, step); });
  step.state.election = {};
  step.end_handover();
}

bool has_won_in_vain(const Step& step) {
  const Node& me = step.state.self();
  const Node* old = me.predecessors.empty() ? nullptr : step.state.find(me.predecessors.front());
  return old && old->is_primary() && old->is_working() && !old->is_paused &&
         !old->vanishing.has_vanished() && step.real > step.state.quiet_until;
}

void step_back(Step& step) {
  Node& me = step.self();
  Node& old = *step.state.find(me.predecessors.front());
  step.log(Level::warning,
           fmt::format("The failover is cancelled: {} has returned and remains the primary.",
                       old.label()));
  const SlotSet slots = me.slots;
  slots.for_each([&](Slot slot) { change_owner(slot, &me, old, step); });
  follow(old, step);
}

void raise_epoch(Step& step) {
  step.see_epoch(quorum::next(step.state.current_epoch));
  step.self().config_epoch = step.state.current_epoch;
  step.log(Level::notice, fmt::format("This node has raised its configuration epoch to {}.",
                                      number(step.state.current_epoch)));
}

void leave_sub_replica(Step& step) {
  const Node* primary = step.state.my_primary();
  if (!primary || primary->is_primary()) return;
  Node* above = step.state.find(primary->primary);
  if (!above || above->id == step.state.id || !above->is_primary()) return;
  step.log(Level::notice,
           fmt::format(
               "This node's primary has become a replica, so this node now follows the primary {}.",
               above->label()));
  follow(*above, step);
}

}  // namespace banyan::cluster
