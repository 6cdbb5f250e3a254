#include "node/cluster/retirement.h"

#include "base/amounts.h"
#include "node/clients/worker.h"
#include "node/replication/replication.h"

namespace banyan::node {

cluster::SlotSet Retirement::handed_over() const {
  cluster::SlotSet slots;
  const cluster::State& state = member_.state();
  for (const cluster::SlotMigration* each : migrations_.all())
    if (const cluster::Node* const target = state.find(each->target);
        target != nullptr && each->source == state.id &&
        each->state == cluster::SlotMigration::State::handing_over)
      slots.add_all(each->slots.common(target->slots));
  return slots;
}

cluster::SlotSet Retirement::filled_slots() const {
  cluster::SlotSet filled;
  for (cluster::Slot slot = 0; slot < kClusterSlots; ++slot)
    if (member_.has_keys(slot)) filled.add(slot);
  return filled;
}

// The id of a shard alone proves nothing: it may be learned late, and Redis 6 has none.
void Retirement::follow_shard() {
  const cluster::State& state = member_.state();
  const cluster::Node& leader = state.leader_of(state.self());
  const cluster::NodeId old_leader = std::exchange(leader_, leader.id);
  const cluster::NodeId old_shard = std::exchange(shard_, state.shard_of(leader));
  if (state.self().is_primary()) {
    if (old_leader != leader_) forget_slots();
  } else if (!old_leader.is_none() && old_leader != leader_ && old_shard != shard_ &&
             !leader.succeeds(old_leader)) {
    slots_ = filled_slots();
  }
}

void Retirement::begin() {
  const cluster::SlotSet last = handed_over();
  // A node that has never given a slot away may have functions of its own.
  if (last.empty() && leftovers_.all().empty()) return;
  const cluster::SlotSet filled = filled_slots();
  Node& node = member_.node();
  if (!filled.without(last).without(leftovers_.sent()).empty() ||
      !node.replication().dropped_writes().on_moving())
    return;
  departures_ = leftovers_.departures();
  if (is_persistent(node)) departures_.add(filled.common(last), member_.state());
  is_waiting_ = true;
  reports_wait_at_ = member_.now().instant + 5s;
}

void Retirement::tick() {
  if (!is_waiting_) return;
  const Worker::Inside inside(member_.node().main_worker());
  if (member_.state().self().is_primary() || !departures_.settle(member_.state()).empty())
    return end(false);
  if (departures_.slots().empty()) return end(true);
  const Instant now = member_.now().instant;
  if (now < reports_wait_at_) return;
  reports_wait_at_ = now + 60s;
  member_.node().logger().notice(
      "This node will load the data of its new primary when the new owners of {} have saved the "
      "keys that it has moved to them.",
      counted(departures_.slots().count(), "slot"));
}

void Retirement::end(bool is_safe) {
  is_waiting_ = false;
  departures_ = {};
  member_.node().replication().dropped_writes().on_moved(is_safe);
}

}  // namespace banyan::node
