#include "node/cluster/inherited_leftovers.h"

namespace banyan::node {

std::uint64_t InheritedLeftovers::log_end() const {
  return static_cast<std::uint64_t>(member_.node().log().next().bytes());
}

void InheritedLeftovers::on_write(std::span<const store::Key> keys) {
  if (written_at_.empty()) on_loaded();
  for (const store::Key& key : keys) written_at_[key.table] = log_end();
}

cluster::SlotSet InheritedLeftovers::take(const cluster::NodeId& former_primary) {
  const cluster::LeftSlots& report = member_.state().primarys_left;
  const std::vector<std::uint64_t> written_at = std::exchange(written_at_, {});
  cluster::SlotSet slots;
  if (written_at.empty() || report.primary != former_primary) return slots;
  report.slots.for_each([&](cluster::Slot slot) {
    if (written_at[slot] <= report.offset && member_.has_keys(slot)) slots.add(slot);
  });
  return slots;
}

}  // namespace banyan::node
