#include "data/json_path/trail.h"

namespace banyan::json_path {

void Trail::write_location(documents::Location& to) const {
  std::size_t size = 0;
  for (Trail at = *this; !at.is_root(); at = at.parent()) size += at.last_step().size();
  to.resize(size);
  for (Trail at = *this; !at.is_root(); at = at.parent()) {
    const Bytes step = at.last_step().bytes();
    size -= step.size();
    std::memcpy(to.data() + size, step.data(), step.size());
  }
}

Trail Trails::extend(Trail parent, Bytes step) {
  const std::size_t size = sizeof parent.node_ + step.size();
  auto* const node = static_cast<char*>(memory_.allocate(size, 1));
  store_to(node, parent.node_);
  std::memcpy(node + sizeof parent.node_, step.data(), step.size());
  count(size);
  return Trail(node);
}

}  // namespace banyan::json_path
