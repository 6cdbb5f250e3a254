#include "node/search/search_driver.h"

#include "base/amounts.h"
#include "base/yield_point.h"
#include "node/clients/metrics.h"

namespace banyan::node {

SearchDriver::SearchDriver(Node& node, FindUsage find_usage)
    : node_(node),
      find_usage_(std::move(find_usage)),
      cursors_(hash_bytes(node.run_id(), {1, 1})),
      turns_(node.env().main_loop()) {}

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

// ---- Memory.

search::Account SearchDriver::account() const {
  constexpr std::size_t kLeast = 4UL << 20;
  const std::size_t limit = node_.main_worker().dispatcher().context().memory_limit;
  return {std::max(kLeast, std::min(limit / 4, room_for_queries_.load())), account_.bytes};
}

// The caller holds the mutex of the indexes, which the simulator does not know. It must therefore
// not switch workers at the short locks that finding the usage takes.
//
// A build keeps the largest room that it has seen, so the room must never be too large. Deleted
// values therefore become room only as they are freed, and until then they extend the allowance.
search::Room SearchDriver::find_room() const {
  const std::int64_t deleted = node_.metrics().bytes_to_free;
  YieldScheduler* scheduler = nullptr;
  if constexpr (kYields) std::swap(scheduler, yield_scheduler);
  const auto [used, limit] = find_usage_();
  if constexpr (kYields) std::swap(scheduler, yield_scheduler);
  return {limit - used, limit / 32 + deleted, node_.env().thread_memory().bytes()};
}

// The charge falls while the memory is freed, which would otherwise count as free twice.
void SearchDriver::free_later(search::Indexes::Gone gone) {
  if (gone.empty()) return;
  store::Charge charge(passing_);
  for (const auto& index : gone)
    charge.add(static_cast<std::int64_t>(index->figures().memory_bytes()));
  node_.env().main_loop().offload(
      [&env = node_.env(), charge = std::move(charge), old = std::move(gone)]() mutable {
        charge.measure(env.thread_memory(), [&] { old.clear(); });
        charge.set(0);
      },
      [] {});
}

void SearchDriver::tick(std::size_t room_for_queries) {
  const Instant now = node_.main_worker().loop().now();
  cursors_.close_idle(now);
  room_for_queries_ = room_for_queries;
  // Workers that have found no table in one pass may be needed for the next.
  if (is_scanning_.load()) wake_workers();
  for (unsigned database = 0; database < node_.keyspace().database_count(); ++database)
    if (const search::Indexes* const indexes = indexes_of(database);
        indexes != nullptr && indexes->must_tend_failures()) {
      node_.main_worker().dispatcher().change_alone([this] { tend_failures(); });
      break;
    }
}

bool SearchDriver::may_drop_idle_indexes() const {
  return !has_coordinator_ && !node_.settings().cluster.enabled &&
         node_.settings().replication.active.name.empty();
}

// A replica leaves the dropping to its primary, and counts the time anew when it is promoted.
SearchDriver::IdleIndexes SearchDriver::find_idle_indexes() {
  const auto known = std::exchange(last_uses_, {});
  if (!may_drop_idle_indexes() || node_.policy().is_replica || node_.policy().loading) return {};
  const Instant now = node_.main_worker().loop().now();
  IdleIndexes idle;
  for (unsigned database = 0; database < node_.keyspace().database_count(); ++database) {
    for (const auto& [name, entry] : catalog_of(database).entries()) {
      if (entry.definition == nullptr || entry.definition->idle_seconds_max == 0) continue;
      const auto before = known.find({database, name});
      const bool is_used =
          indexes_of(database)->find(name)->is_in_use.exchange(false) || before == known.end();
      const Instant last_use = is_used ? now : before->second;
      if (now - last_use < std::chrono::seconds(entry.definition->idle_seconds_max))
        last_uses_[{database, name}] = last_use;
      else
        idle.emplace_back(database, name);
    }
  }
  return idle;
}

void SearchDriver::tend_failures() {
  for (unsigned database = 0; database < node_.keyspace().database_count(); ++database)
    if (search::Indexes* const indexes = indexes_of(database))
      free_later(indexes->tend_failures(node_.env().unix_ms()));
  begin_scanning();
}

// ---- What operators see.

search::Indexes::Census SearchDriver::census() const {
  search::Indexes::Census all;
  for (unsigned database = 0; database < node_.keyspace().database_count(); ++database)
    if (const search::Indexes* const indexes = indexes_of(database)) indexes->add_to(all);
  return all;
}

// A primary is not refused for an index that is new to it, such as one from another site, because
// its clients have nowhere else to go.
Result<> SearchDriver::readiness() const {
  const search::Indexes::Census all = census();
  const std::size_t count = node_.policy().is_replica ? all.unready : all.reloading;
  if (count == 0) return {};
  return fail(Errc::custom, fmt::format("INDEXING This server cannot search until it has built {}.",
                                        counted(count, "index", "indexes")));
}

const SearchDriver::Survey& SearchDriver::survey() {
  constexpr std::size_t kFewIndexes = 100;
  const Instant now = node_.env().main_loop().precise_now();
  if (survey_.indexes > kFewIndexes && now < next_survey_) return survey_;
  next_survey_ = now + 1s;
  survey_ = {};
  std::optional<Survey::Listed> largest;
  std::vector<Survey::Listed> incomplete, failing;
  for (unsigned database = 0; database < node_.keyspace().database_count(); ++database) {
    if (indexes_of(database) == nullptr) continue;
    indexes_of(database)->for_each([&](const search::Index& index, const search::Figures& figures) {
      ++survey_.indexes;
      survey_.sums.add(figures);
      const auto listed = [&] { return Survey::Listed{database, index.name(), figures}; };
      if (index.build)
        incomplete.insert(index.has_failed() ? incomplete.begin() : incomplete.end(), listed());
      else if (figures.failures != 0)
        failing.push_back(listed());
      else if (figures.memory_bytes() >= survey_.largest_bytes)
        largest = listed();
      survey_.largest_bytes = std::max(survey_.largest_bytes, figures.memory_bytes());
    });
  }
  survey_.notable = std::move(incomplete);
  if (largest) survey_.notable.push_back(*std::move(largest));
  std::ranges::move(failing, std::back_inserter(survey_.notable));
  return survey_;
}

// ---- Changes of definitions, and the work between commands.

void SearchDriver::merge(unsigned database, const search::Catalog& change,
                         const search::Indexes::Merging& how) {
  store::TableSet& tables = node_.keyspace().database(database);
  const auto report = [this](Bytes error) { node_.logger().warning("{}.", error); };
  if (tables.observer() == nullptr)
    tables.set_observer(std::make_unique<search::Indexes>(
        node_.keyspace(), tables,
        search::Indexes::Host{has_work_, passing_, [this] { return find_room(); }, report}));
  search::Indexes& indexes = *indexes_of(database);
  free_later(indexes.merge(change, how));
  // A small database is thus indexed before the reply. A file may define thousands of indexes,
  // which then share one scan.
  std::int64_t work = node_.policy().loading ? 0 : 4 * search::kWorkOfSlice;
  for (const auto& [name, entry] : change.entries())
    if (const search::Index* const index = indexes.find(name); index != nullptr && work > 0)
      indexes.scan_for(*index, how.now, work);
  begin_scanning();
}

void SearchDriver::adopt(const search::Catalogs& catalogs,
                         const std::map<std::uint64_t, search::SavedGraphs>& graphs) {
  for (const auto& [database, catalog] : catalogs.by_database)
    merge(static_cast<unsigned>(database), catalog,
          {.is_loading = true,
           .now = node_.env().unix_ms(),
           .graphs = graphs.contains(database) ? &graphs.at(database) : nullptr});
}

void SearchDriver::begin_scanning() {
  is_scanning_.store(may_scan_);
  wake_workers();
}

void SearchDriver::wake_workers() {
  for (const std::unique_ptr<Worker>& worker : node_.workers()) worker->loop().post([] {});
}

// A scan begins only alone on the node, so none can begin before `is_scanning_` is cleared.
bool SearchDriver::do_work(Worker& worker) {
  const Worker::Inside inside(worker);
  const UnixMs now = worker.dispatcher().context().now;
  has_work_.store(false);
  const bool scans = is_scanning_.load();
  std::int64_t work = search::kWorkOfSlice / 2;
  bool has_more = false, is_scanning = false, has_graphs = false;
  for (unsigned database = 0; database < node_.keyspace().database_count(); ++database) {
    search::Indexes* const indexes = indexes_of(database);
    if (indexes == nullptr) continue;
    settle(*indexes, now);
    if (scans) {
      const Instant began = worker.loop().precise_now();
      has_more |= scan(*indexes, worker.number(), now, work);
      is_scanning |= indexes->is_scanning();
      build_ticks_ += (worker.loop().precise_now() - began).count();
    }
    has_graphs |= indexes->has_graphs();
  }
  if (scans && !is_scanning) is_scanning_.store(false);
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

// Returns true if the scan has more to do for this worker.
bool SearchDriver::scan(search::Indexes& indexes, unsigned worker, UnixMs now, std::int64_t& work) {
  while (const std::optional<std::uint32_t> table = indexes.table_to_scan(worker)) {
    if (work <= 0) return true;
    const store::LockSet partition = store::lock_of_table(*table);
    node_.keyspace().lock(partition);
    indexes.scan_table(worker, *table, now, work);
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
