#include "node/cluster/slot_migration/slot_migrations.h"

#include "base/amounts.h"

namespace banyan::node {

using cluster::Slot;
using cluster::SlotSet;
using MigrationState = cluster::SlotMigration::State;

SlotMigrations::SlotMigrations(Membership& member)
    : member_(member),
      abandoned_(member.node().main_worker()),
      target_(member, abandoned_,
              [this](const cluster::SlotMigration& migration) { remember(migration); }) {}

SlotMigrations::~SlotMigrations() = default;

Result<> SlotMigrations::add(const std::vector<Request>& requests) {
  const cluster::State& state = member_.state();
  if (!state.self().is_primary())
    return fail("This node is a replica, and only a primary can migrate slots");
  SlotSet moving = leaving();
  std::string error;
  for (const Request& request : requests) {
    const cluster::Node* target = state.find(request.target);
    if (target == nullptr) return fail("Unknown node " + request.target.str());
    if (target->id == state.id || !target->is_primary())
      return fail("The target must be another primary");
    request.slots.for_each([&](Slot slot) {
      if (!error.empty()) return;
      if (!state.self().slots.has(slot))
        error = fmt::format("Slot {} is not owned by this node", slot);
      if (moving.has(slot)) error = fmt::format("Slot {} is already being migrated", slot);
      moving.add(slot);
    });
  }
  for (const cluster::OpenSlot& open : state.open_slots)
    if (moving.has(open.slot)) error = fmt::format("Slot {} is being moved by SETSLOT", open.slot);
  if (!error.empty()) return fail(error);
  const UnixMs now = member_.now().wall;
  for (const Request& request : requests)
    outgoing_.push_back({.name = !request.name.empty()
                                     ? request.name
                                     : random_hex(member_.node().env(), cluster::NodeId::kBytes),
                         .slots = request.slots,
                         .source = state.id,
                         .target = request.target,
                         .created = now,
                         .updated = now});
  member_.on_migrations();  // before the first key is sent
  start_next();
  return {};
}

void SlotMigrations::start_next() {
  if (source_ || outgoing_.empty()) return;
  source_ = std::make_unique<MigrationSource>(member_, abandoned_, outgoing_.front());
  member_.node().wake_main();
}

void SlotMigrations::end_first() {
  source_.reset();
  cluster::SlotMigration& migration = outgoing_.front();
  migration.updated = member_.now().wall;
  if (migration.state == MigrationState::success)
    member_.node().logger().notice("Migrated {} to {}. Writes were paused for {} ms.",
                                   counted(migration.slots.count(), "slot"),
                                   member_.state().label_of(migration.target),
                                   migration.pause / 1ms);
  remember(migration);
  outgoing_.pop_front();
  member_.on_migrations();
  start_next();
}

Result<> SlotMigrations::cancel(Bytes name) {
  const auto is_meant = [&](const cluster::SlotMigration& each) {
    return name.empty() || each.name == name;
  };
  if (source_ && is_meant(outgoing_.front())) {
    TRY_DO(member_.run([](cluster::Cluster& core, cluster::Time now, cluster::Actions& out) {
      return core.take_back_grant(now, out);
    }));
    source_->cancel();
  }
  // From the back only: source_ refers to the first one.
  std::vector<cluster::SlotMigration> kept;
  for (; outgoing_.size() > (source_ ? 1U : 0U); outgoing_.pop_back()) {
    if (is_meant(outgoing_.back())) {
      outgoing_.back().state = MigrationState::cancelled;
      remember(outgoing_.back());
    } else {
      kept.push_back(std::move(outgoing_.back()));
    }
  }
  for (; !kept.empty(); kept.pop_back()) outgoing_.push_back(std::move(kept.back()));
  member_.on_migrations();
  return {};
}

SlotSet SlotMigrations::leaving() const {
  SlotSet slots;
  for (const cluster::SlotMigration& migration : outgoing_)
    migration.slots.for_each([&](Slot slot) { slots.add(slot); });
  return slots;
}

void SlotMigrations::await(const cluster::SlotMigration& migration) {
  const auto has_its_name = [&](const auto* known) { return known->name == migration.name; };
  if (migration.is_over() || std::ranges::none_of(all(), has_its_name)) remember(migration);
}

void SlotMigrations::remember(const cluster::SlotMigration& migration) {
  std::erase_if(
      ended_, [&](const auto& known) { return known.name == migration.name && !known.is_over(); });
  ended_.push_front(migration);
  const std::size_t length_max = member_.node().settings().cluster.migration_log_max_length;
  if (ended_.size() > length_max) ended_.resize(length_max);
}

bool SlotMigrations::step() {
  if (!source_ && target_.empty() && abandoned_.empty()) return false;
  Worker& worker = member_.node().main_worker();
  if (worker.loop().now() < rests_until_) return false;
  const std::uint64_t reads = worker.traffic().reads;
  const bool serves = std::exchange(reads_seen_, reads) != reads;
  bool more = source_ && source_->step();
  if (source_ && source_->is_over()) end_first();
  more = target_.step() || more;
  more = abandoned_.step() || more;
  if (!more || !serves) return more;
  rests_until_ = worker.loop().precise_now() + kWalkRest;
  (void)worker.loop().call_at(rests_until_, [] {});  // the turn it makes goes on here
  return false;
}

std::vector<const cluster::SlotMigration*> SlotMigrations::all() const {
  std::vector<const cluster::SlotMigration*> result;
  for (auto migration = outgoing_.rbegin(); migration != outgoing_.rend(); ++migration)
    result.push_back(&*migration);
  for (const cluster::SlotMigration* migration : target_.all()) result.push_back(migration);
  for (const cluster::SlotMigration& migration : ended_) result.push_back(&migration);
  return result;
}

}  // namespace banyan::node
