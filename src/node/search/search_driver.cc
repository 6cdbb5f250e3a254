#include "node/search/search_driver.h"

namespace banyan::node {

SearchDriver::SearchDriver(Node& node)
    : node_(node), cursors_(hash_bytes(node.run_id(), {1, 1})), links_(node) {}

const search::Catalog& SearchDriver::catalog_of(unsigned database) const {
  static const search::Catalog none;
  const search::Indexes* const indexes = indexes_of(database);
  return indexes == nullptr ? none : indexes->catalog();
}

std::map<unsigned, std::string> SearchDriver::catalogs() const {
  std::map<unsigned, std::string> all;
  for (unsigned database = 0; database < node_.keyspace().database_count(); ++database)
    if (const search::Catalog& catalog = catalog_of(database); !catalog.is_empty())
      all.emplace(database, catalog.encode());
  return all;
}

std::vector<std::shared_ptr<const search::Definition>> SearchDriver::json_definitions() const {
  std::vector<std::shared_ptr<const search::Definition>> all;
  for (unsigned database = 0; database < node_.keyspace().database_count(); ++database)
    for (const auto& [name, entry] : catalog_of(database).entries())
      if (entry.definition && entry.definition->is_json) all.push_back(entry.definition);
  return all;
}

// A query must not make a cache evict most of its keys.
std::size_t SearchDriver::query_bytes_max() const {
  constexpr std::size_t kLeast = 4UL << 20, kMost = 1UL << 30;
  return std::clamp(node_.main_worker().dispatcher().context().memory_limit / 4, kLeast, kMost);
}

void SearchDriver::merge(unsigned database, const search::Catalog& change,
                         const search::Indexes::Merging& how) {
  store::TableSet& tables = node_.keyspace().database(database);
  if (tables.observer() == nullptr)
    tables.set_observer(
        std::make_unique<search::Indexes>(node_.keyspace(), tables, has_work_, passing_));
  search::Indexes& indexes = *indexes_of(database);
  auto gone = indexes.merge(change, how);
  if (!gone.empty())
    node_.env().main_loop().offload([old = std::move(gone)]() mutable { old.clear(); }, [] {});
  // A small database is thus indexed before the reply.
  std::int64_t work = 4 * search::kWorkOfSlice;
  for (const auto& [name, entry] : change.entries())
    if (search::Index* const index = indexes.find(name))
      (void)indexes.prepare(*index, how.now, work, true);
  is_scanning_.store(true);
  node_.wake_main();
}

void SearchDriver::adopt(const search::Catalogs& catalogs,
                         const std::map<std::uint64_t, search::SavedGraphs>& graphs) {
  for (const auto& [database, catalog] : catalogs.by_database)
    merge(static_cast<unsigned>(database), catalog,
          {.now = node_.env().unix_ms(),
           .graphs = graphs.contains(database) ? &graphs.at(database) : nullptr});
}

bool SearchDriver::do_work(Worker& worker) {
  const Worker::Inside inside(worker);
  const UnixMs now = worker.dispatcher().context().now;
  has_work_.store(false);
  const bool scans = worker.number() == 0 && is_scanning_.exchange(false);
  std::int64_t work = search::kWorkOfSlice / 2;
  bool has_more = false, has_graphs = false;
  for (unsigned database = 0; database < node_.keyspace().database_count(); ++database) {
    search::Indexes* const indexes = indexes_of(database);
    if (indexes == nullptr) continue;
    settle(*indexes, now);
    if (scans) has_more |= scan(*indexes, now, work);
    has_graphs |= indexes->has_graphs();
  }
  if (has_more) is_scanning_.store(true);
  if (worker.number() == 0) {
    wants_linking_.store(false);
    if (has_graphs && !is_linking_) begin_linking();
  } else if (has_graphs && !wants_linking_.exchange(true)) {
    node_.wake_main();
  }
  return has_more;
}

// Each graph gets one job in a round, so that a large one does not keep the others waiting.
void SearchDriver::begin_linking() {
  std::vector<vectors::Graph::Job> jobs;
  for (unsigned database = 0; database < node_.keyspace().database_count(); ++database)
    if (search::Indexes* const indexes = indexes_of(database); indexes && indexes->has_graphs())
      indexes->take_jobs(jobs);
  if (jobs.empty()) return;
  is_linking_ = true;
  if (linking_loop_ == nullptr) linking_loop_ = &node_.env().start_worker("vectors");
  linking_loop_->post([this, &main = node_.env().main_loop(), jobs = std::move(jobs)] {
    for (const vectors::Graph::Job& job : jobs) job();
    main.post([this] {
      is_linking_ = false;
      wants_linking_.store(true);
    });
  });
}

// A partition that is busy is left for a later turn, so that no worker waits for a long script.
void SearchDriver::settle(search::Indexes& indexes, UnixMs now) {
  store::Keyspace& keyspace = node_.keyspace();
  const store::LockSet unsettled = indexes.unsettled();
  if (!keyspace.is_threaded()) return indexes.settle(unsettled, now);
  unsettled.for_each([&](unsigned partition) {
    if (!keyspace.try_lock(partition)) return has_work_.store(true);
    indexes.settle(store::LockSet(partition), now);
    keyspace.unlock(store::LockSet(partition));
  });
}

// Returns true if a scan is still incomplete.
bool SearchDriver::scan(search::Indexes& indexes, UnixMs now, std::int64_t& work) {
  while (const std::optional<std::uint32_t> table = indexes.table_to_scan()) {
    if (work <= 0) return true;
    const store::LockSet partition = store::lock_of_table(*table);
    node_.keyspace().lock(partition);
    indexes.scan_table(*table, now, work);
    node_.keyspace().unlock(partition);
  }
  return false;
}

Result<> check_paths(const search::Catalog& catalog) {
  for (const auto& [name, entry] : catalog.entries())
    if (entry.definition != nullptr) TRY_DO(search::check_paths(*entry.definition));
  return {};
}

}  // namespace banyan::node
