// FLUSHALL, FLUSHDB, SWAPDB: commands that change whole databases. All run alone on the node.
//
// The old tables are detached at once. SYNC frees them before the reply; ASYNC leaves that to the
// background thread of the worker that runs the command.
#include "node/admin/shutdown.h"
#include "node/clients/access.h"
#include "node/clients/all_workers.h"
#include "node/families.h"
#include "node/replication/replication.h"
#include "node/search/search_driver.h"
#include "node/storage/snapshots.h"

namespace banyan::node {

using namespace commands;

namespace {

Result<bool> wants_background(Call& call) {
  if (call.size() == 1) return node_of(call).settings().memory.lazy_user_flush;
  if (call.size() == 2 && call.is(1, "async")) return true;
  if (call.size() == 2 && call.is(1, "sync")) return false;
  return fail(Errc::syntax);
}

// Empties the databases [first, end) and replicates that, even if they were empty. Unless `counts`,
// the changes are not counted, because they are saved at once.
Result<> flush(Call& call, unsigned first, unsigned end, bool counts) {
  TRY(const bool background, wants_background(call));
  Node& node = node_of(call);
  store::Keyspace& keyspace = node.keyspace();
  std::vector<std::shared_ptr<store::TableSet>> old;
  std::uint64_t keys = 0;
  // A flush at another site deletes only the keys that it has seen, and could not do the same with
  // indexes. Active sites therefore keep their definitions.
  search::Catalogs kept;
  for (unsigned database = first; database < end && call.db.context().site != nullptr; ++database)
    if (const search::Catalog& catalog = node.search().catalog_of(database); !catalog.is_empty())
      kept.by_database[database] = catalog;
  for (unsigned database = first; database < end; ++database) {
    call.db.context().observer->on_replace(database, nullptr);
    const store::TableSet& tables = keyspace.database(database);
    if (!tables.is_open() && tables.observer() == nullptr) continue;
    keys += keyspace.database(database).size();
    old.push_back(keyspace.detach(database));
  }
  node.search().adopt(kept);
  if (keys > 0 && counts) {
    call.effects().changed(keys);
  } else {
    call.effects().instead(call.words);
  }
  if (background) {
    if (keys > 0) call.db.context().reclaimer->free_later(std::move(old), keys);
  } else {
    old.clear();
    node.env().return_free_memory();
  }
  call.reply.ok();
  return {};
}

Result<> flush_database(Call& call) {
  return flush(call, call.db.number(), call.db.number() + 1, true);
}

// Cancels running snapshots, whose data are gone, and saves the empty data set. Otherwise the next
// start would load the old one.
void save_nothing(Node& node) {
  const bool saves = !node.settings().persistence.save_points.empty();
  SaveStats& stats = node.snapshots().stats();
  const std::uint64_t before = stats.dirty_at_save;
  const std::uint64_t now = count_changes(node);
  if (saves) stats.dirty_at_save = now;  // the next file will hold nothing at all
  node.env().main_loop().post([&node, saves, before, now, &stats] {
    if (node.shutdown().is_saving()) return;  // its cut came later
    Snapshots& snapshots = node.snapshots();
    if (snapshots.is_saving()) snapshots.cancel_file();
    node.replication().full_syncs().stop_socket_snapshot("the data were flushed");
    if (!saves) return;
    stats.dirty_at_save = std::max(stats.dirty_at_save, now);
    const auto over = [before, now, &stats](bool ok, std::int64_t) {
      if (!ok && stats.dirty_at_save == now) stats.dirty_at_save = before;  // to be tried again
    };
    snapshots.start_file_when_free(over);
  });
}

Result<> flush_all(Call& call) {
  Node& node = node_of(call);
  const bool counts = node.settings().persistence.save_points.empty();
  TRY_DO(flush(call, 0, node.keyspace().database_count(), counts));
  if (!node.policy().loading) save_nothing(node);
  return {};
}

Result<std::int64_t> database_index(Call& call, std::size_t word, const char* which) {
  const auto index = parse_int(call.arg(word));
  if (!index || !std::in_range<int>(*index)) return fail(fmt::format("invalid {} DB index", which));
  return *index;
}

void swap(Call& call, unsigned a, unsigned b) {
  store::Keyspace& keyspace = call.db.context().keyspace;
  ChangeObserver& observer = *call.db.context().observer;
  observer.on_replace(a, &keyspace.database(b));
  observer.on_replace(b, &keyspace.database(a));
  keyspace.swap(a, b);
}

Result<> swap_databases(Call& call) {
  Node& node = node_of(call);
  if (node.settings().cluster.enabled) return fail("SWAPDB is not allowed in cluster mode");
  TRY(const std::int64_t a, database_index(call, 1, "first"));
  TRY(const std::int64_t b, database_index(call, 2, "second"));
  const std::int64_t count = node.keyspace().database_count();
  if (a < 0 || a >= count || b < 0 || b >= count) return fail(Errc::db_out_of_range);
  if (a != b) swap(call, static_cast<unsigned>(a), static_cast<unsigned>(b));
  call.effects().changed();
  call.reply.ok();
  return {};
}

constexpr Category kKeyspaceDangerous = Category::keyspace | Category::dangerous;

constexpr CommandSpec kTable[] = {
    {.name = "flushall",
     .summary = "Removes all keys of all databases.",
     .complexity = "O(N) with N keys; ASYNC: O(1), and O(N) in the background",
     .since = "1.0.0",
     .group = Group::server,
     .arity = at_least(1),
     .flags = Flag::write | Flag::exclusive,
     .categories = kKeyspaceDangerous,
     .syntax = "[ASYNC|SYNC]",
     .tips = "request_policy:all_shards,response_policy:all_succeeded",
     .run = flush_all},
    {.name = "flushdb",
     .summary = "Removes all keys of the selected database.",
     .complexity = "O(N) with N keys; ASYNC: O(1), and O(N) in the background",
     .since = "1.0.0",
     .group = Group::server,
     .arity = at_least(1),
     .flags = Flag::write | Flag::exclusive,
     .categories = kKeyspaceDangerous,
     .syntax = "[ASYNC|SYNC]",
     .tips = "request_policy:all_shards,response_policy:all_succeeded",
     .run = flush_database},
    {.name = "swapdb",
     .summary = "Exchanges the content of two databases.",
     .complexity = "O(1)",
     .since = "4.0.0",
     .group = Group::server,
     .arity = exactly(3),
     .flags = Flag::write | Flag::fast | Flag::exclusive,
     .categories = kKeyspaceDangerous,
     .syntax = "index1 index2",
     .run = swap_databases},
};
static_assert(valid(kTable));

}  // namespace

Family flush_commands() { return kTable; }

}  // namespace banyan::node
