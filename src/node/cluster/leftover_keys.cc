#include "node/cluster/leftover_keys.h"

#include "base/amounts.h"
#include "node/clients/pause.h"
#include "node/cluster/slot_migration/digest_walk.h"
#include "node/replication/dropped_writes.h"
#include "resp/by_server.h"

namespace banyan::node {

using cluster::Slot;
using cluster::SlotSet;

namespace {
constexpr Duration kWaitReportPause = 60s;
}  // namespace

SlotSet LeftoverKeys::wanted() const {
  const cluster::State& state = member_.state();
  const cluster::Node& me = state.self();
  const cluster::NodeId& leader = me.is_primary() ? me.id : me.primary;
  SlotSet wanted;
  wanted.add({0, kClusterSlots - 1});
  for (const auto& [id, node] : state.nodes)
    if (id != leader) wanted = wanted.without(node.slots);
  target_.slots().for_each([&](Slot slot) { wanted.add(slot); });
  for (const cluster::OpenSlot& open : state.open_slots)
    if (open.is_importing) wanted.add(open.slot);
  return wanted;
}

void LeftoverKeys::restore(const SlotSet& slots) {
  slots_ = slots;
  rescue_.add(slots);
}

void LeftoverKeys::protect(const SlotSet& slots, const SlotSet& sent) {
  SlotSet filled;
  slots.for_each([&](Slot slot) {
    if (keys_.has(slot)) filled.add(slot);
  });
  rescue_.add(filled.without(sent));
  if (!is_persistent(node_)) return;
  reports_wait_at_ = member_.now().instant + kWaitReportPause;
  departures_.add(filled.common(sent), member_.state());
}

void LeftoverKeys::release_protected() {
  SlotSet needless = departures_.slots();
  needless.add_all(rescue_.slots());
  if (needless.empty()) return;
  const Worker::Inside inside(node_.main_worker());
  slots_.without(wanted()).for_each([&](Slot slot) {
    if (keys_.has(slot)) needless.remove(slot);
  });
  departures_.remove(needless);
  rescue_.remove(needless);
  rescue_.add(departures_.settle(member_.state()));
  if (member_.is_primary()) rescue_.tick();
  const Instant now = member_.now().instant;
  if (departures_.slots().empty() || now < reports_wait_at_) return;
  reports_wait_at_ = now + kWaitReportPause;
  node_.logger().notice(
      "This node still holds the keys of {} that it has moved, because their new owner has not "
      "saved them yet.",
      counted(departures_.slots().count(), "slot"));
}

// A deletion is a write, after which a restarted primary would not give way to a better replica.
SlotSet LeftoverKeys::deletable() const {
  const cluster::State& state = member_.state();
  if (!member_.is_primary() || state.behind || state.awaits_replicas) return {};
  return slots_.without(departures_.slots()).without(rescue_.slots());
}

void LeftoverKeys::add(const SlotSet& slots) {
  slots.for_each([&](Slot slot) { slots_.add(slot); });
  go_on();
}

void LeftoverKeys::go_on() {
  if (deletable().empty() || std::exchange(is_deleting_, true)) return;
  node_.env().main_loop().post([this] { delete_some(); });
}

// A replica receives these deletions from its primary.
void LeftoverKeys::tick() {
  release_protected();
  go_on();
  if (slots_.empty() || member_.is_primary()) return;
  const SlotSet wanted = this->wanted();
  slots_.for_each([&](Slot slot) {
    if (!wanted.has(slot) && keys_.has(slot)) return;
    if (!wanted.has(slot)) emptied_.add(slot);
    slots_.remove(slot);
  });
}

void LeftoverKeys::forget_wanted() {
  if (!emptied_.empty()) emptied_ = emptied_.without(wanted());
}

SlotSet LeftoverKeys::all() const {
  SlotSet all = slots_;
  emptied_.for_each([&](Slot slot) { all.add(slot); });
  return all;
}

void LeftoverKeys::on_write(std::span<const store::Key> keys) {
  if (slots_.empty() && emptied_.empty()) return;
  for (const store::Key& key : keys) {
    slots_.remove(static_cast<Slot>(key.table));
    emptied_.remove(static_cast<Slot>(key.table));
  }
}

void LeftoverKeys::delete_some() {
  const Worker::Inside inside(node_.main_worker());
  Loop& loop = node_.env().main_loop();
  const SlotSet wanted = this->wanted();  // takes its time, which is not the slice's
  const Instant end = loop.precise_now() + kWalkSlice;
  SlotSet left = deletable();
  while (!node_.pause().stills_log() && !left.empty() && loop.precise_now() < end) {
    const Slot slot = left.ranges().front().first;
    if (!wanted.has(slot)) delete_keys(slot, false);
    if (!wanted.has(slot) && keys_.has(slot)) continue;
    if (!wanted.has(slot)) emptied_.add(slot);
    slots_.remove(slot);
    left.remove(slot);
  }
  is_deleting_ = !left.empty();
  if (is_deleting_) loop.call_after(kWalkRest, [this] { delete_some(); });
}

// Deletes some of the keys. Those of a slot that has moved go on living, so they cause no events.
void LeftoverKeys::delete_keys(Slot slot, bool has_events) {
  constexpr std::size_t kAtOnce = 32;
  dispatch::Dispatcher& dispatcher = node_.main_worker().dispatcher();
  store::Keyspace& keyspace = node_.keyspace();
  dispatcher.change(store::lock_of_table(slot), [&] {
    unsigned number = 0;
    while (number + 1 < keyspace.database_count() &&
           keyspace.database(number).table(slot).size() == 0)
      ++number;
    const store::Table& table = keyspace.database(number).table(slot);
    std::vector<std::string> names;
    for (; bucket_ < table.bucket_count() && names.size() < kAtOnce; ++bucket_)
      table.visit_bucket(bucket_, false, [&](store::Entry& e) { names.emplace_back(e.key()); });
    if (bucket_ >= table.bucket_count()) bucket_ = 0;  // it may have shrunk
    commands::Database database(dispatcher.context(), number);
    for (const std::string& name : names) {
      const store::Key key = keyspace.key(name);
      if (database.erase(key)) {
        database.changed(key, has_events ? commands::EventKind::generic : commands::EventKind::none,
                         "del");
        dispatcher.context().effects.instead({resp::by_server("DEL"), name});
      }
      dispatcher.log_effects(number);  // of one that had expired, too
    }
  });
}

void LeftoverKeys::flush(Slot slot) {
  bucket_ = 0;
  while (keys_.has(slot)) delete_keys(slot, !slots_.has(slot));
  slots_.remove(slot);
  emptied_.remove(slot);
}

Result<bool> LeftoverKeys::make_room(Slot slot) {
  if (slots_.has(slot) && rescue_.slots().has(slot) && keys_.has(slot))
    return fail(Errc::custom,
                fmt::format("TRYAGAIN The old keys of slot {} are being saved to a file", slot));
  const bool is_known = slots_.has(slot) || emptied_.has(slot);
  if (slots_.has(slot)) flush(slot);
  emptied_.remove(slot);
  return is_known;
}

}  // namespace banyan::node
