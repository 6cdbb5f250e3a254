// Keyspace: databases × tables, the locks of their partitions, and snapshots of them.
//
// Vocabulary   A key's *table* is its slot in a cluster or an active site, else a share of its
//              hash. A *partition* is the tables under one lock: table t belongs to partition
//              t % partition_count(). More workers get more partitions, so that they seldom meet.
//              The keys of a *hidden* table are in the files and the snapshots like any others, but
//              are not listed or counted for clients (visible_keys.h).
// Threads      A table's contents: under the lock of its partition, or, to read them only, shared
//              (SharedReads); inside the gate. The set of databases (flush, swap), snapshots, the
//              hidden tables: under the exclusive gate.
// Failure      None that can be reported; allocation failure terminates.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/rng.h"
#include "base/touch.h"
#include "data/store/lock.h"
#include "data/store/lock_set.h"
#include "data/store/shared_reads.h"
#include "data/store/snapshot.h"
#include "data/store/table_set.h"

namespace banyan::store {

// A key on its way to its place: hashed once, then passed along.
struct Key {
  Bytes text;
  std::uint64_t hash = 0;
  std::uint32_t table = 0;
};

struct TableRange {
  std::uint32_t first = 0, last = 0;
  bool operator==(const TableRange&) const = default;
};

struct KeyspaceOptions {
  unsigned databases = 16;
  bool slots = false;  // a table per cluster slot
  unsigned workers = 1;
  HashSecret secret;
  bool by_slot = false;  // the same tables without the rules of a cluster
};

// The cluster slot of a key: CRC16 of its hash tag, the part between the first '{' and the first
// '}' behind it when that is not empty, else of all of it; modulo 16384.
std::uint32_t slot_of(Bytes key);

class Keyspace {
 public:
  explicit Keyspace(const KeyspaceOptions& options);
  Keyspace(const Keyspace&) = delete;
  Keyspace& operator=(const Keyspace&) = delete;

  const HashSecret& secret() const { return context_.secret; }
  unsigned database_count() const { return static_cast<unsigned>(databases_.size()); }
  std::uint32_t table_count() const { return table_count_; }
  unsigned partition_count() const { return context_.partitions; }
  bool has_slots() const { return slots_; }
  bool is_by_slot() const { return by_slot_; }
  bool is_threaded() const { return threaded_; }

  Key key(Bytes text) const {
    Key key;
    fill_key(key, text);
    return key;
  }
  void fill_key(Key& key, Bytes text) const {
    key.text = text;
    key.hash = hash_bytes(text, context_.secret);
    key.table = by_slot_ ? slot_of(text) : static_cast<std::uint32_t>(key.hash >> table_shift_);
  }
  Table& table(unsigned database, const Key& key) { return databases_[database]->table(key.table); }
  // To insert the key. (The table() of a database without keys is not its own.)
  Table& table_to_fill(unsigned database, const Key& key) {
    return databases_[database]->table_to_fill(key.table);
  }
  TableSet& database(unsigned number) { return *databases_[number]; }
  const TableSet& database(unsigned number) const { return *databases_[number]; }

  static LockSet lock_of(const Key& key) { return lock_of_table(key.table); }
  LockSet all_partitions() const { return LockSet::first(partition_count()); }
  // Not while this thread holds a lock or reads shared. A single worker takes no locks.
  void lock(const LockSet& set) {
    if (!threaded_) return;
    take(set);
    if (reads_.concern(set)) [[unlikely]]
      lock_after_reads(set);
  }
  // Locks one more partition, unless that would mean waiting. Only with several workers.
  bool try_lock(unsigned partition) {
    yield_point();
    if (!locks_[partition].try_lock()) return false;
    if (!reads_.concern(partition)) return true;
    locks_[partition].unlock();
    return false;
  }
  void unlock(const LockSet& set) {
    if (threaded_) set.for_each([&](unsigned partition) { locks_[partition].unlock(); });
  }

  // Wakes the threads that wait for these partitions (base/long_wait.h).
  void wake(const LockSet& set) {
    if (threaded_) set.for_each([&](unsigned partition) { locks_[partition].wake(); });
  }

  // For a worker that will change nothing in these partitions, not even what a value remembers of
  // its reads (the access clock aside): instead of their locks. False when it must take those.
  bool begin_shared(unsigned worker, const LockSet& set) {
    if (!threaded_ || !reads_.announce(worker, set)) return false;
    set.for_each([&](unsigned partition) { locks_[partition].wait_until_free(); });
    return true;
  }
  void end_shared(unsigned worker) { reads_.end(worker); }

  // For pipelines (see Table). The table may be growing in another worker's hands: a partition that
  // is busy is left alone. The last parameter: this worker has announced that it reads it.
  bool announce(unsigned worker, const LockSet& set) {
    return threaded_ && reads_.announce(worker, set);
  }
  // Only with several workers.
  void prefetch_lock(const Key& key) { prefetch_line_to_write(&locks_[partition_of(key.table)]); }
  void prefetch_bucket(unsigned database, const Key& key, bool announced = false) {
    glance(key, announced, [&] { table(database, key).prefetch_bucket(key.hash); });
  }
  void prefetch_expiry(unsigned database, const Key& key, bool announced) {
    glance(key, announced, [&] { table(database, key).prefetch_expiry(key.hash); });
  }
  Table::Candidate prefetch_entry(unsigned database, const Key& key, bool announced = false) {
    Table::Candidate candidate;
    glance(key, announced, [&] { candidate = table(database, key).prefetch_entry(key.hash); });
    return candidate;
  }
  Table::Candidate prefetch_chained_entry(unsigned database, const Key& key,
                                          bool announced = false) {
    Table::Candidate candidate;
    glance(key, announced,
           [&] { candidate = table(database, key).prefetch_chained_entry(key.hash); });
    return candidate;
  }

  // Calls fn(entry) for what is probably the key's entry, if it is at hand.
  template <class Fn>
  void with_candidate(unsigned database, const Key& key, const Fn& fn) {
    glance(key, false, [&] {
      Table::Candidate candidate = table(database, key).prefetch_entry(key.hash);
      if (candidate.is_chained) candidate = table(database, key).prefetch_chained_entry(key.hash);
      if (candidate.entry != nullptr) fn(*candidate.entry);
    });
  }

  bool has(Rarity rarity) const {
    return std::ranges::any_of(databases_, [&](const auto& tables) { return tables->has(rarity); });
  }

  // The old content, which the caller frees (in the background, if it is large).
  std::shared_ptr<TableSet> detach(unsigned database);
  void swap(unsigned a, unsigned b) { databases_[a].swap(databases_[b]); }
  // Replaces all databases; the old ones are returned.
  std::vector<std::shared_ptr<TableSet>> exchange(std::vector<std::shared_ptr<TableSet>> content);
  std::shared_ptr<TableSet> make_table_set() const;
  // One that threads may fill which do not pass the gate; exchange() makes it like the others.
  std::shared_ptr<TableSet> make_table_set_apart() const;

  SnapshotGuard& snapshots() { return guard_; }
  // A cut through all databases. The sink must live until the walk is finished or abandoned.
  std::shared_ptr<Walk> begin_walk(SnapshotSink& sink, const TableChoice& only = nullptr);

  // In all databases. The ranges are in ascending order, and do not overlap.
  void hide(std::vector<TableRange> tables) { hidden_ = std::move(tables); }

  // Visits about `count` keys from `cursor` on, except those of hidden tables; returns the next
  // cursor, 0 at the end. Locks one partition at a time.
  std::uint64_t scan(unsigned database, std::uint64_t cursor, std::uint64_t count,
                     const Table::Visit& visit);
  // Of a whole database: the caller holds all partitions, or reads them shared.
  // Visits every key once.
  void for_each(unsigned database, const Table::Visit& visit);

 private:
  friend class VisibleKeys;

  // The first table from `from` on that has keys and is not hidden; table_count() if there is none.
  std::uint32_t next_visible(unsigned database, std::uint32_t from) const;
  void take(const LockSet& set) {
    set.for_each([&](unsigned partition) { locks_[partition].lock(); });
  }
  void lock_after_reads(const LockSet& set);
  // Calls fn() while no other thread changes the key's partition.
  template <class Fn>
  void glance(const Key& key, bool announced, const Fn& fn) {
    if (!threaded_) return fn();
    PartitionLock& lock = locks_[partition_of(key.table)];
    if (announced) {
      if (lock.is_free()) fn();
      return;
    }
    if (!lock.try_lock()) return;
    fn();
    lock.unlock();
  }

  bool slots_, by_slot_;
  bool threaded_;
  std::uint32_t table_count_;
  int table_shift_;  // the first bits of a hash choose the table
  std::unique_ptr<Table[]> empty_tables_;
  friend class RecentRarities;

  TableContext context_;
  SnapshotGuard guard_;
  std::unique_ptr<PartitionLock[]> locks_;
  SharedReads reads_;
  std::vector<std::shared_ptr<TableSet>> databases_;
  std::vector<TableRange> hidden_;
};

}  // namespace banyan::store
