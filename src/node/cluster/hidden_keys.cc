#include "node/cluster/hidden_keys.h"

#include "node/clients/worker.h"

namespace banyan::node {

std::vector<store::TableRange> HiddenKeys::choose() const {
  const bool is_primary = member_.state().self().is_primary();
  cluster::SlotSet slots = leftovers_.slots();
  if (!is_primary) slots.add({0, kClusterSlots - 1});
  if (slots.empty()) return {};
  slots = slots.without(leftovers_.wanted());
  if (!is_primary) slots.add_all(retirement_.slots());
  std::vector<store::TableRange> tables;
  for (const auto [first, last] : slots.ranges()) tables.push_back({first, last});
  return tables;
}

void HiddenKeys::refresh() {
  const quorum::Promises::Number change = member_.state().promises.last();
  if (basis_ == change) return;
  basis_ = change;
  Node& node = member_.node();
  const Worker::Inside inside(node.main_worker());
  if (choose() != hidden_) node.main_worker().alone([this] { refresh_alone(); });
}

void HiddenKeys::refresh_alone() {
  hidden_ = choose();
  member_.node().keyspace().hide(hidden_);
}

bool HiddenKeys::are_all_that_is_left() const {
  return member_.state().self().is_primary() && keys_.has_any() && !keys_.shows_any();
}

void HiddenKeys::tick() {
  if (waiting_.empty()) return;
  Worker& worker = member_.node().main_worker();
  const Worker::Inside inside(worker);
  worker.alone([this] {
    if (are_all_that_is_left()) return;
    for (Task& task : std::exchange(waiting_, {})) task();
  });
}

}  // namespace banyan::node
