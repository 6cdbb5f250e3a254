// Indexes: the catalog and the indexes of one database, which the store feeds.
//
// How it works  Before a covered key changes, its indexed values are captured in a list of its
//               partition. *Settling* the partition compares them with the present values, and
//               updates the indexes. The node does that at the end of each turn, and every query
//               does it first. A removed key leaves the indexes at once, so that eviction sees how
//               much memory it has freed. What a graph can free only later is *passing* memory,
//               which eviction does not count.
// Invariants    After all partitions have been settled, an index whose scan is complete has exactly
//               the keys that it covers.
// Threads       A partition's list is under the lock of that partition. The indexes are under
//               mutex(), which is taken after any partition. The catalog and the set of indexes
//               change only alone on the node.
#pragma once

#include <atomic>
#include <shared_mutex>

#include "data/store/transfer_memory.h"
#include "search/index/index.h"
#include "search/index/saved_graphs.h"
#include "search/schema/catalog.h"

namespace banyan::search {

class Indexes final : public store::ValueObserver {
 public:
  // `tables` must be those that get this observer. `has_work` is set when there is something to
  // settle. `passing` is charged with what the graphs are about to free.
  Indexes(const store::Keyspace& keyspace, const store::TableSet& tables,
          std::atomic<bool>& has_work, std::shared_ptr<store::TransferMemory> passing);

  // Returns null if the database has never had an index.
  static Indexes* of(const store::TableSet& tables) {
    return static_cast<Indexes*>(tables.observer());
  }

  const Catalog& catalog() const { return catalog_; }
  // Returns null if there is no index with this name or alias.
  Index* find(Bytes name) const;

  struct Merging {
    // The indexes that a client has just defined, and that answer while they are being built.
    std::set<std::string, std::less<>> new_names = {};
    bool may_skip_scan = false;
    UnixMs now = 0;
    const SavedGraphs* graphs = nullptr;
  };
  // Returns the indexes that have gone, for the caller to free. Must be called alone on the node.
  std::vector<std::unique_ptr<Index>> merge(const Catalog& change, const Merging& how);

  store::LockSet unsettled() const;
  // The caller holds these partitions.
  void settle(const store::LockSet& partitions, UnixMs now);

  // Returns the table in which some scan continues, or nullopt if all are complete.
  std::optional<std::uint32_t> table_to_scan() const;
  // Continues the scans that are in this table, whose partition the caller holds.
  void scan_table(std::uint32_t table, UnixMs now, std::int64_t& work);

  bool has_graphs() const { return !with_graphs_.empty(); }
  // Appends the next job of each graph that has work. The jobs may run on any thread.
  void take_jobs(std::vector<vectors::Graph::Job>& jobs);

  // The caller of the following functions holds all partitions, or reads them shared.
  // Brings the index up to date, and returns false if the work has not sufficed for that. The scan
  // counts only with `needs_scan`, or if it does not allow queries.
  bool prepare(Index& index, UnixMs now, std::int64_t& work, bool needs_scan = false);
  const store::Entry* entry_of(Bytes key) const;
  // The same for several keys, which is faster. `entries` has a place for each.
  void find_entries(std::span<const Bytes> keys, const store::Entry** entries) const;
  Figures figures_of(const Index& index) const;
  std::shared_mutex& mutex() const { return mutex_; }

 private:
  // The key of a record is followed by a capture for each index whose prefixes cover it.
  struct Record {
    std::uint64_t hash;
    std::size_t begin, key_size, size;
    std::uint32_t table;
  };
  struct Pending {
    std::string bytes;
    std::vector<Record> records;
    HashSlots<std::uint32_t> numbers;

    store::Key key_of(const Record& record) const {
      return {Bytes(bytes).substr(record.begin, record.key_size), record.hash, record.table};
    }
  };

  void on_insertion(std::uint32_t table, const store::Entry& entry) override;
  void before_write(std::uint32_t table, const store::Entry& entry) override;
  void before_removal(std::uint32_t table, const store::Entry& entry) override;

  Record* find_record(std::uint32_t table, const store::Entry& entry, bool captures);
  Pending& pending_of(std::uint32_t table) { return pending_[table % pending_.size()]; }
  void update(const Pending& pending, const Record& record, const store::Entry* entry, UnixMs now);
  void count_passing();
  void settle_locked(const store::LockSet& partitions, UnixMs now);
  void scan_locked(Index& index, UnixMs now, std::int64_t& work);

  const store::Keyspace& keyspace_;
  const store::TableSet& tables_;
  std::atomic<bool>& has_work_;
  store::Charge passing_;
  Catalog catalog_;
  std::map<std::string, std::unique_ptr<Index>, std::less<>> by_name_;
  std::vector<Index*> all_, with_graphs_;
  std::vector<Pending> pending_;  // by partition
  std::array<std::atomic<std::uint64_t>, store::LockSet::kWords> unsettled_{};
  mutable std::shared_mutex mutex_;
};

}  // namespace banyan::search
