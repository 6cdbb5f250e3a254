#include "node/storage/active_expiry.h"

#include <algorithm>

#include "commands/collections/hash_access.h"

namespace banyan::node {

namespace {

constexpr std::size_t kKeysAtOnce = 32;  // under one lock
constexpr std::size_t kFieldsAtOnce = 100;
constexpr Duration kSliceMin = 500us;
constexpr Duration kSliceMax = 5ms;  // where the turns between slices are about as long

// The length of slices, in per cent of the time between them: at first a third of the worker's
// time, up to three quarters after ten seconds in which that was not enough.
std::int64_t percent_after(std::int64_t late_ms) {
  return std::min<std::int64_t>(50 + late_ms / 40, 300);
}

}  // namespace

void ActiveExpiry::tick(Worker& main) {
  reclaimed_table_ = 0;
  if (next_slice_ == TimerId::none) run_slice(main);
}

void ActiveExpiry::run_slice(Worker& main) {
  next_slice_ = TimerId::none;
  const Worker::Inside inside(main);
  const dispatch::Policy& policy = main.shared().policy;
  if (!enabled || policy.is_replica || policy.loading || policy.imports ||
      policy.pause != dispatch::PauseKind::none || policy.lease.is_over(main.loop().now()))
    return;
  if (const std::optional<Duration> rest = expire(main))
    next_slice_ = main.loop().call_after(*rest, [this, &main] { run_slice(main); });
}

std::optional<Duration> ActiveExpiry::expire(Worker& worker) {
  const Instant begin = worker.loop().precise_now();
  const UnixMs now = worker.dispatcher().context().now;
  Round round{.now = std::min(now, horizon), .end = begin + kSliceMin};
  const bool was_late = late_since_ != 0;
  if (!was_late) late_since_ = now;
  const std::int64_t percent = percent_after(now - late_since_);
  if (was_late) {
    const auto rested = std::chrono::duration_cast<Duration>(begin - last_end_);
    round.end = begin + std::clamp(rested * percent / 100, kSliceMin, kSliceMax);
  }
  const bool is_through = sweep(worker, round);
  last_end_ = worker.loop().precise_now();
  note_stale(is_through ? Round{} : round);
  if (is_through) {
    late_since_ = 0;
    return std::nullopt;
  }
  if (!was_late) ++cut_short_;
  return std::chrono::duration_cast<Duration>(last_end_ - begin) * 100 / percent;
}

void ActiveExpiry::note_stale(const Round& round) {
  const double percent = round.looked_at == 0 ? 0
                                              : 100.0 * static_cast<double>(round.expired) /
                                                    static_cast<double>(round.looked_at);
  stale_percent_ = stale_percent_ * 0.95 + percent * 0.05;
}

bool ActiveExpiry::sweep(Worker& worker, Round& round) {
  const dispatch::Routes& routes = worker.shared().routes;
  // The database with the cursor is visited twice: first from the cursor on, at the end as a whole.
  for (unsigned seen = 0; seen <= keyspace_.database_count();) {
    table_ = keyspace_.database(database_).next_due(table_, round.now);
    if (table_ == keyspace_.table_count()) {
      table_ = 0;
      database_ = (database_ + 1) % keyspace_.database_count();
      ++seen;
      continue;
    }
    // Keys of an imported slot expire on the node that they come from.
    const bool is_ours = !routes.is_on() || routes.is_ours(table_);
    if (is_ours && !sweep_table(worker, round)) return false;
    ++table_;
  }
  return true;
}

bool ActiveExpiry::sweep_table(Worker& worker, Round& round) const {
  const store::TableSet& tables = keyspace_.database(database_);
  while (tables.soonest_expiry(table_) < round.now) {
    expire_some(worker, database_, table_, round);
    if (worker.loop().precise_now() >= round.end) return false;
  }
  return true;
}

bool ActiveExpiry::reclaim(Worker& worker) {
  const dispatch::Routes& routes = worker.shared().routes;
  const std::uint64_t tables = keyspace_.table_count();
  Round round{.now = worker.dispatcher().context().now, .end = {}};
  for (std::uint64_t next = reclaimed_table_; next < tables * keyspace_.database_count();) {
    const auto database = static_cast<unsigned>(next / tables);
    const std::uint32_t table =
        keyspace_.database(database).next_due(static_cast<std::uint32_t>(next % tables), round.now);
    reclaimed_table_ = next = database * tables + table;
    if (table == tables) continue;
    if (!routes.is_on() || routes.is_ours(table))
      return expire_some(worker, database, table, round), true;
    ++next;
  }
  return false;
}

void ActiveExpiry::expire_some(Worker& worker, unsigned database, std::uint32_t table,
                               Round& round) const {
  worker.dispatcher().change(store::lock_of_table(table), [&] {
    store::Table& keys = keyspace_.database(database).table(table);
    keys.field_expiries().soonest() < round.now
        ? expire_first_hash(worker, database, keys, round.now)
        : expire_keys(worker, database, keys, round);
  });
}

void ActiveExpiry::expire_keys(Worker& worker, unsigned number, store::Table& table,
                               Round& round) const {
  const store::Table::Expired found = table.find_expired(round.now, kKeysAtOnce);
  commands::Database database(worker.dispatcher().context(), number);
  for (const std::string& key : found.keys) {
    (void)database.peek(keyspace_.key(key));
    worker.dispatcher().log_effects(number);
  }
  database.context().counters.expired_unasked += found.keys.size();
  round.looked_at += found.looked_at;
  round.expired += found.keys.size();
}

// `time` is in the past on an active site, and neither the hash nor a field may expire by a later
// one.
void ActiveExpiry::expire_first_hash(Worker& worker, unsigned number, store::Table& table,
                                     UnixMs time) const {
  const UnixMs soonest = table.field_expiries().soonest();
  const std::string key = table.field_expiries().first();
  commands::Database database(worker.dispatcher().context(), number);
  const UnixMs now = std::exchange(database.context().now, time);
  const std::size_t expired =
      collections::expire_fields(database, keyspace_.key(key), kFieldsAtOnce);
  database.context().now = now;
  database.context().counters.expired_fields_unasked += expired;
  // If another value has replaced the hash, its record may still be here.
  if (expired == 0) table.move_field_expiry(key, soonest, kNoExpiry);
  worker.dispatcher().log_effects(number);
}

void ActiveExpiry::expire_own(Worker& worker) const {
  const Worker::Inside inside(worker);
  commands::Context& context = worker.dispatcher().context();
  const dispatch::Policy& policy = worker.shared().policy;
  if (!policy.is_replica || policy.loading || !enabled) return;
  const Instant end = worker.loop().precise_now() + kSliceMin;
  auto& keys = context.own_expiring;
  while (!keys.empty() && keys.begin()->first < context.now) {
    if (worker.loop().precise_now() >= end)
      return worker.loop().post([this, &worker] { expire_own(worker); });
    const commands::OwnKey own = std::move(keys.extract(keys.begin()).mapped());
    CHECK(own.database < keyspace_.database_count());
    const store::Key key = keyspace_.key(own.key);
    worker.dispatcher().change(store::Keyspace::lock_of(key),
                               [&] { (void)commands::Database(context, own.database).peek(key); });
  }
}

}  // namespace banyan::node
