// CLUSTER MIGRATESLOTS and related commands, as in Valkey 9; CLUSTER SYNCSLOTS, which only nodes
// send to each other (migration_target.h).
#include <fmt/format.h>

#include "node/clients/deferred.h"
#include "node/cluster/cluster_handlers.h"
#include "node/cluster/slot_migration/slot_migrations.h"

namespace banyan::node {

using namespace commands;
using cluster::SlotSet;

namespace {

Result<> add_range(const Call& call, std::size_t word, SlotSet& slots) {
  TRY(const cluster::Slot first, slot_arg(call, word));
  TRY(const cluster::Slot last, slot_arg(call, word + 1));
  if (first > last)
    return fail(
        fmt::format("start slot number {} is greater than end slot number {}", first, last));
  for (std::size_t slot = first; slot <= last; ++slot)
    if (slots.has(static_cast<cluster::Slot>(slot)))
      return fail(fmt::format("Slot {} specified multiple times", slot));
  slots.add({first, last});
  return {};
}

// SLOTSRANGE first last [first last ...] NODE id
Result<SlotMigrations::Request> read_request(const Call& call, std::size_t& word) {
  SlotMigrations::Request request;
  if (!call.is(word++, "slotsrange")) return fail(Errc::syntax);
  while (word + 1 < call.size() && !call.is(word, "node")) {
    TRY_DO(add_range(call, word, request.slots));
    word += 2;
  }
  if (word + 1 >= call.size() || request.slots.empty()) return fail(Errc::syntax);
  const auto target = cluster::NodeId::parse(call.arg(word + 1));
  if (!target) return fail(fmt::format("Unknown node {}", call.arg(word + 1).substr(0, 128)));
  request.target = *target;
  word += 2;
  return request;
}

const char* name_of(cluster::SlotMigration::State state) {
  constexpr const char* kNames[] = {"waiting",      "snapshotting", "replicating", "comparing",
                                    "handing-over", "success",      "failed",      "cancelled"};
  return kNames[static_cast<std::size_t>(state)];
}

std::string write_ranges(const SlotSet& slots) {
  std::string text;
  for (const auto [first, last] : slots.ranges())
    text += fmt::format("{}{}-{}", text.empty() ? "" : " ", first, last);
  return text;
}

void describe(const cluster::SlotMigration& migration, UnixMs now, resp::ReplyWriter& reply) {
  const std::pair<const char*, std::string> texts[] = {
      {"name", migration.name},
      {"operation", migration.is_outgoing ? "EXPORT" : "IMPORT"},
      {"slot_ranges", write_ranges(migration.slots)},
      {"target_node", migration.target.str()},
      {"source_node", migration.source.str()},
      {"state", name_of(migration.state)},
      {"message", migration.message},
  };
  const std::pair<const char*, std::int64_t> numbers[] = {
      {"create_time", migration.created / 1000},
      {"last_update_time", migration.updated / 1000},
      {"last_ack_time", migration.heard / 1000},
      {"cow_size", 0},
      {"remaining_repl_size", static_cast<std::int64_t>(migration.lag_bytes)},
      {"keys", static_cast<std::int64_t>(migration.keys)},
      {"keys_sent", static_cast<std::int64_t>(migration.keys_sent)},
      {"bytes_sent", static_cast<std::int64_t>(migration.bytes_sent)},
      {"seconds_left", migration.seconds_left(now)},
      {"pause_us", migration.pause / 1us},
  };
  reply.map(std::size(texts) + std::size(numbers));
  for (const auto& [name, value] : texts) {
    reply.bulk(name);
    reply.bulk(value);
  }
  for (const auto& [name, value] : numbers) {
    reply.bulk(name);
    reply.integer(value);
  }
}

Result<> begin_migration(Call& call, ClusterDriver& driver) {
  const auto source = cluster::NodeId::parse(call.size() > 4 ? call.arg(4) : Bytes());
  if (!source || call.size() < 7 || call.size() % 2 == 0) return fail(Errc::syntax);
  const UnixMs now = driver.now().wall;
  cluster::SlotMigration migration{.name = std::string(call.arg(3)),
                                   .is_outgoing = false,
                                   .source = *source,
                                   .target = driver.state().id,
                                   .created = now,
                                   .updated = now,
                                   .heard = now};
  for (std::size_t word = 5; word < call.size(); word += 2)
    TRY_DO(add_range(call, word, migration.slots));
  if (call.session.kind != SessionKind::normal) return fail(Errc::syntax);
  TRY_DO(driver.slot_migrations().target().begin(call.session.id, std::move(migration)));
  call.session.imports_slots = true;
  call.reply.ok();
  return {};
}

}  // namespace

Result<> cluster_migrate_slots(Call& call, ClusterDriver& driver) {
  std::vector<SlotMigrations::Request> requests;
  for (std::size_t word = 2; word < call.size();) {
    TRY(SlotMigrations::Request request, read_request(call, word));
    requests.push_back(std::move(request));
  }
  TRY_DO(driver.slot_migrations().add(requests));
  call.reply.ok();
  return {};
}

Result<> cluster_cancel_slot_migrations(Call& call, ClusterDriver& driver) {
  TRY_DO(driver.slot_migrations().cancel());
  call.reply.ok();
  return {};
}

Result<> cluster_get_slot_migrations(Call& call, ClusterDriver& driver) {
  const std::vector<const cluster::SlotMigration*> all = driver.slot_migrations().all();
  call.reply.array(all.size());
  for (const cluster::SlotMigration* migration : all)
    describe(*migration, driver.now().wall, call.reply);
  return {};
}

Result<> cluster_sync_slots(Call& call, ClusterDriver& driver) {
  MigrationTarget& target = driver.slot_migrations().target();
  const std::uint64_t client = call.session.id;
  if (call.is(2, "import")) return begin_migration(call, driver);
  if (call.is(2, "site") && call.size() == 4) {
    TRY_DO(target.take_site_state(client, call.arg(3)));
    call.session.last_write_offset = driver.node().log().next().bytes();  // for WAIT
    call.reply.ok();
    return {};
  }
  if (call.size() != 3) return fail(Errc::syntax);
  if (call.is(2, "ready")) {
    TRY_DO(target.expect(client));
    call.reply.ok();
    return {};
  }
  const bool wants_digest = call.is(2, "digest");
  if (!wants_digest && !call.is(2, "serve")) return fail(Errc::syntax);
  if (!call.session.imports_slots) return fail("No slots migrate over this connection");
  TRY(const DeferredReply held, defer_reply(call));
  return wants_digest ? target.send_digest(client, held) : target.tell_when_served(client, held);
}

}  // namespace banyan::node
