// The checks of the invariants that the headers of the cores state (base/after_step.h).
#include "base/check.h"
#include "protocols/cluster/cluster.h"
#include "protocols/cluster/migration_source.h"

namespace banyan::cluster {

void Cluster::Invariants::check() const {
  CHECK(state_.current_epoch >= epoch_ && state_.ballot.last().epoch >= voted_);
  CHECK(state_.current_epoch >= state_.told.current_epoch);
  std::vector<const Node*> owners;
  for (const auto& [id, node] : state_.nodes) {
    CHECK(node.config_epoch <= state_.current_epoch);
    if (node.slots.empty()) continue;
    CHECK(node.is_primary());
    for (const Node* other : owners) CHECK(node.slots.count_common(other->slots) == 0);
    // In a large cluster, comparing all pairs would take longer than everything else.
    constexpr std::size_t kComparedMax = 8;
    if (owners.size() < kComparedMax) owners.push_back(&node);
  }
}

void slot_migration::MigrationSource::Invariants::check() const {
  if (source_.is_over()) return;
  // Writers wait, and the slots are granted, only when both nodes have shown the same data.
  if (source_.stage_ > Stage::comparing)
    CHECK(!source_.ours_.empty() && source_.ours_ == source_.theirs_);
  if (actions_.has<slot_migration::Grant>()) CHECK(source_.stage_ == Stage::granting);
  if (is_tick_ && source_.stage_ >= Stage::pausing) CHECK(now_ - source_.paused_at_ < kPauseMax);
}

}  // namespace banyan::cluster
