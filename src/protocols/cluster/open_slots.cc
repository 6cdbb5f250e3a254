#include "protocols/cluster/open_slots.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocols/cluster/claims.h"

namespace banyan::cluster {
namespace {

// The primary that has taken the place of this node; or the node itself.
NodeId successor_of(const NodeId& id, const State& state) {
  const Node* node = state.find(id);
  if (!node || !node->primary.is_none()) return node ? node->primary : id;
  if (!node->has(kFailed)) return id;
  const auto heir = std::ranges::find_if(state.nodes, [&](const auto& each) {
    return each.second.is_primary() && each.second.succeeds(id);
  });
  return heir == state.nodes.end() ? id : heir->first;
}

std::vector<OpenSlot> still_open(std::vector<OpenSlot> open_slots, const State& state) {
  const Node& me = state.self();
  const Node* leader = me.is_primary() ? &me : state.find(me.primary);
  for (OpenSlot& open : open_slots) open.other = successor_of(open.other, state);
  std::erase_if(open_slots, [&](const OpenSlot& open) {
    return leader &&
           (leader->slots.has(open.slot) == open.is_importing || open.other == leader->id);
  });
  return open_slots;
}

void replace_open_slots(std::vector<OpenSlot> open_slots, Step& step) {
  if (open_slots == step.state.open_slots) return;
  step.state.open_slots = std::move(open_slots);
  step.changed();
}

void close_slot(Slot slot, State& state) {
  std::erase_if(state.open_slots, [&](const OpenSlot& open) { return open.slot == slot; });
}

Result<> open_slot(const OpenSlot& open, Step& step) {
  const bool is_mine = step.self().slots.has(open.slot);
  if (open.is_importing && is_mine)
    return fail(fmt::format("I'm already the owner of hash slot {}", open.slot));
  if (!open.is_importing && !is_mine)
    return fail(fmt::format("I'm not the owner of hash slot {}", open.slot));
  close_slot(open.slot, step.state);
  step.state.open_slots.push_back(open);
  std::ranges::sort(step.state.open_slots);
  step.changed();
  return {};
}

void take_slot(Slot slot, Step& step) {
  Node& me = step.self();
  if (me.slots.has(slot)) return;
  change_owner(slot, step.state.owner(slot), me, step);
  // This node owns the slot now, so the rule about predecessors does not apply to it any more.
  for (auto& [id, node] : step.state.nodes) std::erase(node.predecessors, me.id);
  raise_epoch(step);
}

}  // namespace

Result<> add_slots(const SlotSet& slots, Step& step) {
  Result<> result;
  slots.for_each([&](Slot slot) {
    if (result && step.state.owner(slot))
      result = fail(fmt::format("Slot {} is already busy", slot));
  });
  if (!result) return result;
  if (!step.self().is_primary())
    return fail("This node is a replica, and only a primary can own slots");
  slots.for_each([&](Slot slot) { change_owner(slot, nullptr, step.self(), step); });
  return {};
}

Result<> remove_slots(const SlotSet& slots, Step& step) {
  Result<> result;
  slots.for_each([&](Slot slot) {
    if (result && !step.state.owner(slot))
      result = fail(fmt::format("Slot {} is already unassigned", slot));
  });
  if (!result) return result;
  slots.for_each([&](Slot slot) { step.state.owner(slot)->slots.remove(slot); });
  step.changed();
  return {};
}

Result<> set_slot(Slot slot, SetSlotAction action, const NodeId& other, bool has_keys, Step& step) {
  State& state = step.state;
  if (!step.self().is_primary()) return fail("Please use SETSLOT only with masters.");
  if (action == SetSlotAction::stable) {
    close_slot(slot, state);
    step.changed();
    return {};
  }
  Node* node = state.find(other);
  if (!node) return fail(fmt::format("I don't know about node {}", other.text()));
  if (!node->is_primary()) return fail("Target node is not a master");
  if (action != SetSlotAction::node)
    return open_slot({slot, action == SetSlotAction::importing, other}, step);
  if (other == state.id) {
    close_slot(slot, state);
    take_slot(slot, step);
    return {};
  }
  if (has_keys && step.self().slots.has(slot))
    return fail(
        fmt::format("Can't assign hashslot {} to a different node while I still hold keys "
                    "for this hash slot.",
                    slot));
  // The new owner will claim the slot itself, and all nodes will believe it. Until then, assign it
  // in our view.
  if (!state.owner(slot)) change_owner(slot, nullptr, *node, step);
  return {};
}

void keep_open_slots(Step& step) {
  if (!step.state.open_slots.empty())
    replace_open_slots(still_open(step.state.open_slots, step.state), step);
}

void on_open_slots(const Node& sender, const Gossip& gossip, Step& step) {
  if (sender.id != step.self().primary) return;
  if (gossip.shard.is_none()) return;  // it does not know yet that we understand more
  replace_open_slots(still_open(gossip.open_slots, step.state), step);
}

bool are_open_slots_known(const State& state) {
  const bool are_told = state.told.open_slots == state.open_slots;
  return std::ranges::all_of(state.nodes, [&](const auto& each) {
    const Node& node = each.second;
    const bool matters = node.primary == state.id && node.is_ours && node.is_working();
    return !matters || (are_told && node.answered_at >= state.open_slots_told_at);
  });
}

}  // namespace banyan::cluster
