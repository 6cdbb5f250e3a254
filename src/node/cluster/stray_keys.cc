#include "node/cluster/stray_keys.h"

#include "base/amounts.h"
#include "base/check.h"
#include "node/clients/worker.h"

namespace banyan::node {

namespace {

// In this state `redis-cli --cluster check` reports the slot, and `fix` moves its keys.
Result<> keep_for(const cluster::Node& owner, cluster::Slot slot, Membership& member) {
  member.node().logger().notice(
      "This node has keys in slot {}, which another node owns, and marks the slot as importing. "
      "Run 'redis-cli --cluster fix' to move the keys.",
      slot);
  return member.run([&](cluster::Cluster& core, cluster::Time now, cluster::Actions& out) {
    return core.set_slot(slot, cluster::SetSlotAction::importing, owner.id, true, now, out);
  });
}

}  // namespace

void claim_stray_keys(Membership& member, const SlotKeys& keys, LeftoverKeys& leftovers,
                      bool is_restored) {
  using cluster::Slot;
  const cluster::State& state = member.state();
  Logger& logger = member.node().logger();
  cluster::SlotSet unassigned, outdated;
  for (Slot slot = 0; slot < kClusterSlots; ++slot) {
    if (!keys.has(slot) || leftovers.has(slot)) continue;
    const cluster::Node* owner = state.owner(slot);
    if (owner == &state.self()) continue;
    if (owner == nullptr) {
      unassigned.add(slot);
    } else if (is_restored) {  // a repair of the cluster must not prefer them to the owner's keys
      outdated.add(slot);
    } else {
      CHECK(keep_for(*owner, slot, member));
    }
  }
  if (!outdated.empty()) {
    leftovers.protect(outdated, {});
    member.delete_keys(outdated);
  }
  if (unassigned.empty()) return;
  logger.notice("This node has keys in {} without an owner, and claims them.",
                counted(unassigned.count(), "slot"));
  CHECK(member.run([&](cluster::Cluster& core, cluster::Time now, cluster::Actions& out) {
    return core.add_slots(unassigned, now, out);
  }));
}

void drop_slots(Membership& member, const cluster::DropSlots& lost) {
  cluster::SlotSet spared;
  for (const cluster::Slot slot : lost.migrating) {
    const cluster::Node* owner = member.state().owner(slot);
    if (owner != nullptr && member.has_keys(slot) && keep_for(*owner, slot, member))
      spared.add(slot);
  }
  member.delete_keys(lost.slots.without(spared));
}

}  // namespace banyan::node
