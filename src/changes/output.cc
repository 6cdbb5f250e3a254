#include "changes/output.h"

#include "topology/slot_map.h"

namespace banyan::changes {

bool Part::has(const KeyView& key) const {
  if (database && *database != key.database) return false;
  return slots.empty() ||
         slots[topology::slot_of(key.key, static_cast<std::uint32_t>(slots.size()))];
}

}  // namespace banyan::changes
