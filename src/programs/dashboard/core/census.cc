#include "programs/dashboard/core/census.h"

#include <algorithm>

namespace banyan::dashboard {

void Census::start(std::int64_t database, bool weighs) {
  if (const Count& last = count_of(database); last.walk != nullptr && last.walk->is_running())
    return;
  counts_.erase(database);
  if (counts_.size() == kCountsMax) {
    const auto oldest = std::ranges::min_element(
        counts_, {}, [](const auto& each) { return each.second.walk->started; });
    oldest->second.walk->stop();
    counts_.erase(oldest);
  }
  Count& count = counts_[database];
  const std::uint32_t slots = survey_.slots();
  count.keys_by_slot.assign(slots, 0);
  count.walk = walks_.start({.database = database, .weighs = weighs},
                            [&count, slots](const std::vector<resp::Value>& names, std::size_t) {
                              for (const resp::Value& name : names) {
                                count.tree.add(name.text, name.integer);
                                if (slots != 0)
                                  ++count.keys_by_slot[topology::slot_of(name.text, slots)];
                              }
                            });
}

const Census::Count& Census::count_of(std::int64_t database) const {
  const auto found = counts_.find(database);
  return found == counts_.end() ? none_ : found->second;
}

}  // namespace banyan::dashboard
