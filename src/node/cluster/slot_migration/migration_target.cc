#include "node/cluster/slot_migration/migration_target.h"

#include <algorithm>

#include "base/too_old.h"
#include "node/active/active_site.h"
#include "node/replication/replication.h"

namespace banyan::node {

using cluster::Slot;
using cluster::SlotSet;
using MigrationState = cluster::SlotMigration::State;

namespace {

Result<> expect_grant(Membership& member, const SlotSet& slots, const cluster::NodeId& from) {
  return member.run([&](cluster::Cluster& core, cluster::Time now, cluster::Actions& out) {
    return core.expect_grant(slots, from, now, out);
  });
}

}  // namespace

Result<MigrationTarget::Incoming*> MigrationTarget::find(std::uint64_t client) {
  const auto found = incoming_.find(client);
  if (found == incoming_.end()) return fail("This connection has no slot migration in progress");
  if (found->second.is_spoilt) return fail("The data of the target were flushed");
  return &found->second;
}

void MigrationTarget::spoil() {
  for (auto& [client, incoming] : incoming_) incoming.is_spoilt = true;
}

bool MigrationTarget::has_only_banyan() const {
  const cluster::State& state = member_.state();
  return std::ranges::none_of(state.nodes,
                              [&](const auto& each) {
                                return each.second.primary == state.id && !each.second.is_ours;
                              }) &&
         member_.node().replication().replicas().can_all_hold(replication::kExactVectors);
}

void MigrationTarget::tell_replicas() const {
  member_.node().replication().replicas().set_imports_exact_vectors(
      std::ranges::any_of(incoming_, [](const auto& each) { return each.second.is_for_banyan; }));
}

Result<bool> MigrationTarget::begin(std::uint64_t client, cluster::SlotMigration migration) {
  const cluster::State& state = member_.state();
  const cluster::Node* source = state.find(migration.source);
  if (!state.self().is_primary()) return fail("The target is a replica");
  if (source == nullptr) return fail("The target does not know the source node");
  if (incoming_.contains(client))
    return fail("This connection already has a slot migration in progress");
  // A primary that has restarted may have fewer data than its replica. An import would give it
  // writes that the replica lacks, and then it would no longer give way to that replica.
  if (state.self().is_voter() && !state.is_ok)
    return fail(Errc::custom, "TRYAGAIN The target does not serve its own slots yet");
  const SlotSet others = slots();
  SlotSet taken;
  bool is_left = false;
  std::vector<Slot> full;
  migration.slots.for_each([&](Slot slot) {
    if (!source->slots.has(slot) || others.has(slot)) taken.add(slot);
    if (!member_.has_keys(slot)) return;
    member_.is_leftover(slot) ? void(is_left = true) : full.push_back(slot);
  });
  if (!taken.empty())
    return fail(Errc::custom,
                "TRYAGAIN The target does not see the source as the owner of the slots");
  // A failover may have left keys here, from such a move or from one by SETSLOT: then this is their
  // only copy.
  if (!full.empty())
    return fail(fmt::format(
        "Slot {0} has keys on the target, left by an interrupted migration. If they are "
        "not needed, delete them there with CLUSTER FLUSHSLOT {0}{1}",
        full.back(),
        full.size() == 1 ? ""
                         : fmt::format(", and likewise in {} more slots from {} on",
                                       full.size() - 1, full.front())));
  if (is_left) return fail(Errc::custom, "TRYAGAIN The slots are still being emptied");
  migration.state = MigrationState::copying;
  const bool is_for_banyan = has_only_banyan();
  incoming_.emplace(client,
                    Incoming{.migration = std::move(migration), .is_for_banyan = is_for_banyan});
  tell_replicas();
  member_.on_migrations();
  return is_for_banyan;
}

Result<> MigrationTarget::send_digest(std::uint64_t client, DeferredReply held) {
  TRY(Incoming * incoming, find(client));
  incoming->migration.state = MigrationState::comparing;
  incoming->digest = std::make_unique<DigestWalk>(
      member_.node(), abandoned_, incoming->migration.slots, [held](Result<std::string> digest) {
        answer(held, [digest = std::move(digest)](resp::ReplyWriter& reply) {
          digest ? reply.bulk(*digest) : reply.error(digest.error());
        });
      });
  member_.node().wake_main();
  return {};
}

Result<> MigrationTarget::refuse_old_source(std::uint64_t client) {
  TRY(const Incoming* incoming, find(client));
  const cluster::Node* const source = member_.state().find(incoming->migration.source);
  if (source == nullptr) return fail("The target does not know the source node");
  const cluster::Address& at = source->address;
  return fail(too_old(fmt::format("the source {}:{}", at.host, at.client_port(at.port == 0))));
}

Result<> MigrationTarget::take_site_state(std::uint64_t client, Bytes state) {
  TRY(const Incoming* incoming, find(client));
  return member_.node().active_site().import_slots(state, site_slots(incoming->migration.slots));
}

Result<> MigrationTarget::expect(std::uint64_t client) {
  TRY(Incoming * incoming, find(client));
  incoming->migration.state = MigrationState::handing_over;
  return expect_grant(member_, incoming->migration.slots, incoming->migration.source);
}

Result<> MigrationTarget::tell_when_served(std::uint64_t client, DeferredReply held) {
  TRY(Incoming * incoming, find(client));
  incoming->waits = held;
  return {};
}

void MigrationTarget::end(std::uint64_t client) {
  const Worker::Inside inside(member_.node().main_worker());
  auto ended = incoming_.extract(client);
  if (ended.empty()) return;
  tell_replicas();
  cluster::SlotMigration& migration = ended.mapped().migration;
  if (member_.state().expected.slots == migration.slots) (void)expect_grant(member_, {}, {});
  const bool is_ours = member_.state().self().slots.has(migration.slots.ranges().front().first);
  migration.state = is_ours ? MigrationState::success : MigrationState::failed;
  if (!is_ours) {
    migration.message = "the source closed the connection";
    member_.delete_keys(migration.slots);
  }
  migration.updated = member_.now().wall;
  member_.on_migrations();
  on_end_(migration);
}

bool MigrationTarget::step() {
  bool more = false;
  for (auto& [client, incoming] : incoming_) {
    if (incoming.digest) more = incoming.digest->step(kWalkSlice) || more;
    const Slot first = incoming.migration.slots.ranges().front().first;
    if (incoming.waits && member_.core().serves(first, member_.now().instant))
      answer(*std::exchange(incoming.waits, std::nullopt),
             [](resp::ReplyWriter& reply) { reply.ok(); });
  }
  return more;
}

SlotSet MigrationTarget::slots() const {
  SlotSet result;
  for (const auto& [client, incoming] : incoming_)
    incoming.migration.slots.for_each([&](Slot slot) { result.add(slot); });
  return result;
}

std::vector<const cluster::SlotMigration*> MigrationTarget::all() const {
  std::vector<const cluster::SlotMigration*> result;
  for (const auto& [client, incoming] : incoming_) result.push_back(&incoming.migration);
  return result;
}

}  // namespace banyan::node
