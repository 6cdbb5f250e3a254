#include "data/store/keyspace.h"

#include "base/crc.h"
#include "base/slot_counts.h"

namespace banyan::store {

std::uint32_t slot_of(Bytes key) {
  constexpr std::uint32_t kSlotMask = 16383;
  const auto open = key.find('{');
  if (open != Bytes::npos) {
    const auto close = key.find('}', open + 1);
    if (close != Bytes::npos && close > open + 1) key = key.substr(open + 1, close - open - 1);
  }
  return crc16(key) & kSlotMask;
}

namespace {

// A worker holds up to sixteen locks at a time (dispatch/write_group.h). Each table of a database
// that is in use takes about 200 bytes, so a server with very many databases gets fewer.
std::uint32_t hashed_tables(const KeyspaceOptions& options) {
  constexpr unsigned kPerWorker = 256, kOfAllDatabases = 65536;
  if (options.workers == 1) return kPartitionsMin;
  return std::clamp(std::min(std::bit_ceil(options.workers * kPerWorker),
                             std::bit_floor(kOfAllDatabases / options.databases)),
                    kPartitionsMin, kPartitionsMax);
}

}  // namespace

Keyspace::Keyspace(const KeyspaceOptions& options)
    : slots_(options.slots),
      by_slot_(options.slots || options.by_slot),
      threaded_(options.workers > 1),
      table_count_(by_slot_ ? kClusterSlots : hashed_tables(options)),
      table_shift_(64 - std::countr_zero(table_count_)),
      empty_tables_(options.databases > 1 ? std::make_unique<Table[]>(table_count_) : nullptr),
      context_{.secret = options.secret,
               .partitions = threaded_ ? std::min(table_count_, kPartitionsMax) : kPartitionsMin,
               .empty_tables = empty_tables_.get()},
      guard_(context_),
      locks_(std::make_unique<PartitionLock[]>(partition_count())),
      reads_(options.workers) {
  databases_.reserve(options.databases);
  for (unsigned i = 0; i < options.databases; ++i) databases_.push_back(make_table_set());
}

// The locks are held, and a partition is being read. Between the wait and the locks another reading
// may have begun, but of each worker only one: those that had looked before we were counted.
void Keyspace::lock_after_reads(const LockSet& set) {
  unlock(set);
  SharedReads::Waiting waiting(reads_);
  while (true) {
    waiting.wait_for_end(set);
    take(set);
    if (!reads_.concern(set)) return;
    unlock(set);
  }
}

std::shared_ptr<TableSet> Keyspace::make_table_set() const {
  return std::make_shared<TableSet>(table_count_, context_);
}

std::shared_ptr<TableSet> Keyspace::make_table_set_apart() const {
  struct Apart {
    Apart(std::uint32_t count, const TableContext& ours)
        : context{.secret = ours.secret,
                  .partitions = ours.partitions,
                  .version = ours.version,
                  .empty_tables = ours.empty_tables},
          tables(count, context) {}
    TableContext context;
    TableSet tables;
  };
  const auto apart = std::make_shared<Apart>(table_count_, context_);
  return {apart, &apart->tables};
}

std::shared_ptr<TableSet> Keyspace::detach(unsigned database) {
  CHECK(database < databases_.size());
  std::shared_ptr<TableSet> fresh = make_table_set();
  fresh.swap(databases_[database]);
  guard_.on_detached(*fresh);
  return fresh;
}

std::vector<std::shared_ptr<TableSet>> Keyspace::exchange(
    std::vector<std::shared_ptr<TableSet>> content) {
  CHECK(content.size() == databases_.size());
  for (const auto& tables : content) {
    CHECK(tables->table_count() == table_count_);
    tables->join(context_);
  }
  databases_.swap(content);
  for (const auto& tables : content) guard_.on_detached(*tables);
  return content;
}

std::shared_ptr<Walk> Keyspace::begin_walk(SnapshotSink& sink, const TableChoice& only) {
  std::vector<Walk::Part> parts;
  for (unsigned i = 0; i < database_count(); ++i)
    if (databases_[i]->is_open())  // even if it is empty: its buckets' versions must keep up
      parts.push_back({i, databases_[i], only});
  return guard_.begin(std::move(parts), sink);
}

std::uint32_t Keyspace::next_visible(unsigned database, std::uint32_t from) const {
  while (true) {
    const std::uint32_t used = databases_[database]->next_used(from);
    const auto range = std::ranges::lower_bound(hidden_, used, {}, &TableRange::last);
    if (range == hidden_.end() || range->first > used) return used;
    from = range->last + 1;
  }
}

std::uint64_t Keyspace::scan(unsigned database, std::uint64_t cursor, std::uint64_t count,
                             const Table::Visit& visit) {
  // The cursor's low bits are the table, the rest is the table's own cursor.
  const auto table_bits = static_cast<unsigned>(std::countr_zero(table_count_));
  const TableSet& tables = *databases_[database];
  auto number = static_cast<std::uint32_t>(cursor & (table_count_ - 1));
  std::uint64_t position = cursor >> table_bits;
  // Empty buckets count a tenth, so that a sparse table does not make one call long.
  std::uint64_t seen = 0;
  const auto counting = [&](Entry& entry) {
    ++seen;
    visit(entry);
  };
  for (std::uint64_t buckets = 0; seen < count && buckets / 10 < count; ++buckets) {
    const std::uint32_t used = next_visible(database, number);
    if (used == table_count_) return 0;
    if (used != number) position = 0;
    number = used;
    const LockSet lock_set = lock_of_table(number);
    lock(lock_set);
    position = tables.table(number).scan(position, counting);
    unlock(lock_set);
    if (position == 0) ++number;
  }
  if (position == 0) number = next_visible(database, number);
  if (number == table_count_) return 0;
  return position << table_bits | number;
}

void Keyspace::for_each(unsigned database, const Table::Visit& visit) {
  const TableSet& tables = *databases_[database];
  for (std::uint32_t t = tables.next_used(0); t < table_count_; t = tables.next_used(t + 1)) {
    const Table& table = tables.table(t);
    for (std::uint32_t n = 0; n < table.bucket_count(); ++n) table.visit_bucket(n, false, visit);
  }
}

}  // namespace banyan::store
