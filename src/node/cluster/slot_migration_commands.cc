// CLUSTER MIGRATESLOTS and related commands, as in Valkey 9; CLUSTER MIGRATION, as in Redis 8.4;
// CLUSTER SYNCSLOTS, which only nodes send to each other (migration_target.h).
#include <algorithm>
#include <memory>

#include <fmt/format.h>

#include "node/clients/deferred.h"
#include "node/cluster/cluster_handlers.h"
#include "node/cluster/peer_commands.h"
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
  const Bytes keyword = call.arg(word++);  // valkey-cli 9.1.0 sends a zero byte at its end
  if (!equals_ignoring_case(keyword.substr(0, keyword.find('\0')), "slotsrange"))
    return fail(Errc::syntax);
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

void reply_figures(std::span<const std::pair<const char*, std::string>> texts,
                   std::span<const std::pair<const char*, std::int64_t>> numbers,
                   resp::ReplyWriter& reply) {
  reply.map(texts.size() + numbers.size());
  for (const auto& [name, value] : texts) {
    reply.bulk(name);
    reply.bulk(value);
  }
  for (const auto& [name, value] : numbers) {
    reply.bulk(name);
    reply.integer(value);
  }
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
  reply_figures(texts, numbers, reply);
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
  TRY(const bool is_for_banyan,
      driver.slot_migrations().target().begin(call.session.id, std::move(migration)));
  call.session.imports_slots = true;
  dispatch::state_of(call.session).is_paced = true;  // with a state, each command is judged
  call.reply.simple(is_for_banyan ? cluster::slot_migration::kAcceptedByBanyanAlone
                                  : cluster::slot_migration::kAcceptedWithChecksum);
  return {};
}

// --- CLUSTER MIGRATION is sent to the target, which asks the source to migrate the slots.

// SYNCSLOTS EXPORT name target-id first last [first last ...]
Result<> export_slots(Call& call, ClusterDriver& driver) {
  const auto target = cluster::NodeId::parse(call.size() > 4 ? call.arg(4) : Bytes());
  if (!target || call.size() < 7 || call.size() % 2 == 0) return fail(Errc::syntax);
  SlotMigrations::Request request{.slots = {}, .target = *target, .name = std::string(call.arg(3))};
  for (std::size_t word = 5; word < call.size(); word += 2)
    TRY_DO(add_range(call, word, request.slots));
  TRY_DO(driver.slot_migrations().add({request}));
  call.reply.ok();
  return {};
}

Result<const cluster::Node*> source_of(const SlotSet& slots, const cluster::State& state) {
  if (!state.self().is_primary()) return fail("slot migration not allowed on replica.");
  const cluster::Node* const source = state.owner(slots.ranges().front().first);
  bool has_one_source = true;
  slots.for_each([&](cluster::Slot slot) { has_one_source &= state.owner(slot) == source; });
  if (!has_one_source) return fail("slots belong to different source nodes");
  if (source == nullptr) return fail("slot has no owner");
  if (source->id == state.id) return fail("this node is already the owner of the slot range");
  if (!source->is_ours)
    return fail(
        "the owner of the slots is not a Banyan node, and whole slots can only be migrated between "
        "nodes of the same product. Use redis-cli --cluster reshard");
  return source;
}

Result<> import_slots(Call& call, ClusterDriver& driver) {
  if (call.size() < 5 || call.size() % 2 == 0)
    return fail("wrong number of arguments for 'cluster|migration' command");
  const UnixMs now = driver.now().wall;
  cluster::SlotMigration migration{.name = random_hex(driver.node().env(), cluster::NodeId::kBytes),
                                   .is_outgoing = false,
                                   .target = driver.state().id,
                                   .created = now,
                                   .updated = now};
  for (std::size_t word = 3; word < call.size(); word += 2)
    TRY_DO(add_range(call, word, migration.slots));
  TRY(const cluster::Node* source, source_of(migration.slots, driver.state()));
  migration.source = source->id;
  std::vector<std::string> request = {"CLUSTER", "SYNCSLOTS", "EXPORT", migration.name,
                                      migration.target.str()};
  request.insert(request.end(), call.words.begin() + 3, call.words.end());
  TRY(const DeferredReply client, defer_reply(call));
  run_on_peer(
      node_of(call), *source, request, [&driver, client, migration](const std::string& error) {
        if (!error.empty())
          return answer_error(client, "ERR the source has not accepted the migration: " + error);
        driver.slot_migrations().await(migration);
        answer(client, [name = migration.name](resp::ReplyWriter& reply) { reply.bulk(name); });
      });
  return {};
}

// ID name, or ALL. Of a migration that was tried several times, the last attempt counts.
Result<std::vector<cluster::SlotMigration>> named_tasks(const Call& call, ClusterDriver& driver) {
  const bool wants_all = call.size() == 4 && call.is(3, "all");
  if (!wants_all && !(call.size() == 5 && call.is(3, "id"))) return fail("unknown argument");
  std::vector<cluster::SlotMigration> tasks;
  for (const cluster::SlotMigration* each : driver.slot_migrations().all())
    if ((wants_all || each->name == call.arg(4)) &&
        std::ranges::count(tasks, each->name, &cluster::SlotMigration::name) == 0)
      tasks.push_back(*each);
  return tasks;
}

void describe_task(const cluster::SlotMigration& task, UnixMs now, resp::ReplyWriter& reply) {
  using State = cluster::SlotMigration::State;
  constexpr UnixMs kBeginsWithinMs = 60'000;
  const bool is_overdue =
      !task.is_outgoing && task.state == State::waiting && now - task.created > kBeginsWithinMs;
  const char* const state = task.state == State::success     ? "completed"
                            : task.state == State::cancelled ? "canceled"
                                                             : name_of(task.state);
  const std::pair<const char*, std::string> texts[] = {
      {"id", task.name},
      {"slots", write_ranges(task.slots)},
      {"source", task.source.str()},
      {"dest", task.target.str()},
      {"operation", task.is_outgoing ? "migrate" : "import"},
      {"state", state},
      {"last_error", is_overdue ? "the source has not started the migration; check CLUSTER "
                                  "MIGRATION STATUS on the source"
                                : task.message},
  };
  const std::pair<const char*, std::int64_t> numbers[] = {
      {"retries", 0},
      {"create_time", task.created},
      {"start_time", task.state == State::waiting ? -1 : std::max(task.started, task.created)},
      {"end_time", task.is_over() ? task.updated : -1},
      {"write_pause_ms", task.pause / 1ms},
  };
  reply_figures(texts, numbers, reply);
}

Result<> cancel_tasks(Call& call, ClusterDriver& driver,
                      std::vector<cluster::SlotMigration> tasks) {
  std::erase_if(tasks, [&](const auto& task) {
    return task.is_over() || driver.state().find(task.source) == nullptr;
  });
  struct Progress {
    std::size_t open = 1;
    std::string error;
  };
  for (const cluster::SlotMigration& task : tasks)
    if (task.is_outgoing) TRY_DO(driver.slot_migrations().cancel(task.name));
  TRY(const DeferredReply client, defer_reply(call));
  const auto progress = std::make_shared<Progress>();
  const auto done = [client, progress,
                     count = static_cast<std::int64_t>(tasks.size())](const std::string& error) {
    if (!error.empty()) progress->error = error;
    if (--progress->open > 0) return;
    if (!progress->error.empty())
      return answer_error(client,
                          "ERR the source has not cancelled the migration: " + progress->error);
    answer(client, [count](resp::ReplyWriter& reply) { reply.integer(count); });
  };
  for (cluster::SlotMigration& task : tasks) {
    if (task.is_outgoing) continue;
    ++progress->open;
    run_on_peer(node_of(call), *driver.state().find(task.source),
                {"CLUSTER", "MIGRATION", "CANCEL", "ID", task.name},
                [&driver, done, task](const std::string& error) mutable {
                  const bool has_begun =
                      std::exchange(task.state, cluster::SlotMigration::State::cancelled) !=
                      cluster::SlotMigration::State::waiting;
                  if (error.empty() && !has_begun) driver.slot_migrations().await(task);
                  done(error);
                });
  }
  driver.node().env().main_loop().post([done] { done(""); });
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

Result<> cluster_migration(Call& call, ClusterDriver& driver) {
  if (call.is(2, "import")) return import_slots(call, driver);
  if (!call.is(2, "status") && !call.is(2, "cancel")) return fail("unknown argument");
  TRY(std::vector<cluster::SlotMigration> tasks, named_tasks(call, driver));
  if (call.is(2, "cancel")) return cancel_tasks(call, driver, std::move(tasks));
  call.reply.array(tasks.size());
  for (const cluster::SlotMigration& task : tasks)
    describe_task(task, driver.now().wall, call.reply);
  return {};
}

Result<> cluster_sync_slots(Call& call, ClusterDriver& driver) {
  MigrationTarget& target = driver.slot_migrations().target();
  const std::uint64_t client = call.session.id;
  if (call.is(2, "import")) return begin_migration(call, driver);
  if (call.is(2, "export")) return export_slots(call, driver);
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
  if (call.is(2, "digest")) return target.refuse_old_source(client);
  const bool wants_digest = call.is(2, "checksum");
  if (!wants_digest && !call.is(2, "serve")) return fail(Errc::syntax);
  if (!call.session.imports_slots) return fail("This connection has no slot migration in progress");
  TRY(const DeferredReply held, defer_reply(call));
  return wants_digest ? target.send_digest(client, held) : target.tell_when_served(client, held);
}

}  // namespace banyan::node
