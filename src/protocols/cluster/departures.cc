#include "protocols/cluster/departures.h"

#include "protocols/cluster/links.h"

namespace banyan::cluster {

void Departures::add(const SlotSet& slots, const State& state) {
  const SlotSet added = slots.without(all_);
  if (added.empty()) return;
  by_last_link_[state.last_link].add_all(added);
  all_.add_all(added);
}

void Departures::remove(const SlotSet& slots) {
  for (auto& [link, departed] : by_last_link_) departed = departed.without(slots);
  std::erase_if(by_last_link_, [](const auto& each) { return each.second.empty(); });
  all_ = all_.without(slots);
}

SlotSet Departures::settle(const State& state) {
  SlotSet saved, waiting;
  for (const auto& [last_link, departed] : by_last_link_)
    for (const auto& [id, owner] : state.nodes) {
      const bool is_same_process = owner.link != 0 && owner.link <= last_link && owner.is_working();
      if (id != state.id && !is_same_process) continue;
      const SlotSet owned = departed.common(owner.slots);
      waiting.add_all(owned);
      saved.add_all(id == state.id ? owned.common(state.data.saved.value_or(owned))
                                   : owned.common(owner.saved_slots));
    }
  // The keys of such a slot leave before its owner changes.
  for (const OpenSlot& open : state.open_slots)
    if (!open.is_importing) saved.remove(open.slot);
  SlotSet in_doubt = all_.without(waiting);
  remove(saved);
  remove(in_doubt);
  return in_doubt;
}

// An inbound link may come from a new process while our own link still seems to work, so its
// messages can only take slots away.
void on_unsaved_slots(Node& sender, const Received& event) {
  const Header& header = event.message->header;
  SlotSet saved;
  if (header.primary.is_none())
    saved = header.slots.without(std::get<Gossip>(event.message->body).unsaved);
  sender.saved_slots = event.link.is_inbound ? sender.saved_slots.common(saved) : saved;
}

// A message on one link may overtake one on the other.
void on_left_slots(const Node& sender, const Received& event, State& state) {
  if (sender.id != state.self().primary) return;
  const Header& header = event.message->header;
  LeftSlots& known = state.primarys_left;
  const bool is_older = header.statement < sender.statement ||
                        (known.primary == sender.id && header.statement == known.statement &&
                         header.offset < known.offset);
  if (is_older) return;
  known = {sender.id, std::get<Gossip>(event.message->body).left, header.offset, header.statement};
}

void ask_for_saves(Step& step) {
  const SlotSet& departed = step.state.data.departed;
  if (departed.empty()) return;
  for (auto& [id, node] : step.state.nodes)
    if (id != step.state.id && node.slots.count_common(departed) > 0) beat(node, step);
}

// A replica believes only a report that is as new as its data, which may be a new snapshot.
void tell_left_slots(Step& step) {
  if (!step.state.data.has_left_keys) return;
  for (auto& [id, node] : step.state.nodes)
    if (node.primary == step.state.id) beat(node, step);
}

}  // namespace banyan::cluster
