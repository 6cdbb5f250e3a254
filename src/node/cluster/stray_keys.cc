#include "node/cluster/stray_keys.h"

#include "base/check.h"
#include "node/clients/worker.h"

namespace banyan::node {

void claim_stray_keys(Membership& member, const SlotKeys& keys, const LeftoverKeys& leftovers) {
  using cluster::Slot;
  const cluster::State& state = member.state();
  Logger& logger = member.node().logger();
  cluster::SlotSet unassigned;
  for (Slot slot = 0; slot < cluster::kSlots; ++slot) {
    if (!keys.has(slot) || leftovers.has(slot)) continue;
    const cluster::Node* owner = state.owner(slot);
    if (owner == &state.self()) continue;
    if (owner == nullptr) {
      unassigned.add(slot);
      continue;
    }
    const Result<> shown =
        member.run([&](cluster::Cluster& core, cluster::Time now, cluster::Actions& out) {
          return core.set_slot(slot, cluster::SetSlotAction::importing, owner->id, true, now, out);
        });
    logger.notice(
        "I have keys for slot {}, but the slot is assigned to another node. Setting it to "
        "importing state.",
        slot);
    CHECK(shown);
  }
  if (unassigned.empty()) return;
  logger.notice("I have keys for {} unassigned slots. Taking responsibility for them.",
                unassigned.count());
  CHECK(member.run([&](cluster::Cluster& core, cluster::Time now, cluster::Actions& out) {
    return core.add_slots(unassigned, now, out);
  }));
}

void drop_slots(Membership& member, const LeftoverKeys& leftovers, const cluster::DropSlots& lost) {
  constexpr Duration kTimeForTool = 5s;
  cluster::SlotSet spared;
  for (const cluster::Slot slot : lost.migrating)
    if (member.has_keys(slot)) spared.add(slot);
  member.delete_keys(lost.slots.without(spared));
  if (spared.empty()) return;
  member.node().env().main_loop().call_after(kTimeForTool, [&member, &leftovers, spared] {
    const Worker::Inside inside(member.node().main_worker());
    member.delete_keys(spared.without(leftovers.wanted()));
  });
}

}  // namespace banyan::node
