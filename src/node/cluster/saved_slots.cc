#include "node/cluster/saved_slots.h"

#include "base/amounts.h"
#include "node/clients/durability.h"
#include "node/replication/replication.h"
#include "node/storage/snapshots.h"

namespace banyan::node {

void SavedSlots::reset() {
  const cluster::State& state = member_.state();
  saved_ = state.leader_of(state.self()).slots;
  announced_ = arrived_ = saving_ = {};
}

void SavedSlots::on_lost(const cluster::SlotSet& slots) {
  for (cluster::SlotSet* each : {&announced_, &arrived_, &saving_, &saved_})
    *each = each->without(slots);
}

std::optional<cluster::SlotSet> SavedSlots::slots() const {
  return is_persistent(node_) ? std::optional(saved_) : std::nullopt;
}

void SavedSlots::tick() {
  const Worker::Inside inside(node_.main_worker());
  if (!is_persistent(node_)) return reset();
  note_arrivals();
  if (arrived_.empty() && saving_.empty()) return;
  node_.settings().persistence.append_only ? sync_file() : save_snapshot();
}

// A replica may hear of a slot on the bus before the stream has brought its keys.
void SavedSlots::note_arrivals() {
  const cluster::State& state = member_.state();
  const cluster::Node& leader = state.leader_of(state.self());
  if (announced_.empty()) {
    announced_ = leader.slots.without(saved_).without(saving_).without(arrived_);
    announced_offset_ = leader.offset;
    if (leader.id != state.id) return;
  }
  if (leader.id != state.id && state.data.offset < std::min(announced_offset_, leader.offset))
    return;
  const Instant now = member_.now().instant;
  std::exchange(announced_, {}).for_each([&](cluster::Slot slot) {
    if (!member_.has_keys(slot)) return saved_.add(slot);
    if (arrived_.empty()) first_arrival_ = now;
    last_arrival_ = now;
    arrived_.add(slot);
  });
}

void SavedSlots::sync_file() {
  if (saving_.empty()) {
    saving_ = std::exchange(arrived_, {});
    saving_end_ = node_.log().next();
    node_.durability().on_wait();
  }
  if (node_.settings().persistence.fsync == config::FsyncPolicy::never ||
      node_.acknowledgements().reached({.offset = saving_end_, .local_disk = true}).on_local_disk)
    saved_.add_all(std::exchange(saving_, {}));
}

void SavedSlots::save_snapshot() {
  constexpr Duration kQuiet = 500ms, kGatheringMax = 30s, kRestMin = 3s;
  Snapshots& snapshots = node_.snapshots();
  const Instant now = member_.now().instant;
  const bool expects_more = now - last_arrival_ < kQuiet && now - first_arrival_ < kGatheringMax;
  if (expects_more || now < rests_until_ || snapshots.is_running() || snapshots.is_torn()) return;
  saving_.add_all(std::exchange(arrived_, {}));
  saving_end_ = node_.log().next();
  node_.logger().notice("Saving a snapshot, because this node has received the keys of {}.",
                        counted(saving_.count(), "slot"));
  (void)snapshots.start_file([=, this, slots = saving_](bool ok, std::int64_t) {
    const Instant end = member_.now().instant;
    rests_until_ = end + std::max<Duration>(kRestMin, 4 * (end - now));
    if (!ok) return;
    saved_.add_all(saving_.common(slots));
    saving_ = saving_.without(slots);
  });
}

}  // namespace banyan::node
