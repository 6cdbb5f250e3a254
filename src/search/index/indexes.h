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
#include "search/index/saved_graphs.h"
#include "search/index/scan.h"
#include "search/schema/catalog.h"

namespace banyan::search {

class Indexes final : public store::ValueObserver {
 public:
  struct Host {
    std::atomic<bool>& has_work;  // is set when there is something to settle
    // It is charged with what graphs and failed builds are about to free.
    std::shared_ptr<store::TransferMemory> passing;
    std::function<Room()> find_room = [] { return Room(); };
    std::function<void(Bytes text)> warn = [](Bytes) {};
  };
  // `tables` must be those that get this observer.
  Indexes(const store::Keyspace& keyspace, const store::TableSet& tables, Host host);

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
    bool is_loading = false;  // the change comes from a file or a snapshot
    UnixMs now = 0;
    const SavedGraphs* graphs = nullptr;
  };
  // These two functions must be called alone on the node, and return the indexes that the caller
  // must free. The second empties those whose build has failed, and builds them again if there is
  // room now.
  using Gone = std::vector<std::unique_ptr<Index>>;
  Gone merge(const Catalog& change, const Merging& how);
  Gone tend_failures(UnixMs now);
  bool must_tend_failures() const;

  // Any thread, inside the gate.
  struct Census {
    std::size_t building = 0, failed = 0;
    std::size_t unready = 0;    // those that are being built, and refuse all queries meanwhile
    std::size_t reloading = 0;  // those of them that a start or a synchronisation has emptied
  };
  void add_to(Census& census) const;
  // The caller must not hold mutex().
  void for_each(const std::function<void(const Index&, const Figures&)>& visit) const;

  store::LockSet unsettled() const;
  // The caller holds these partitions.
  void settle(const store::LockSet& partitions, UnixMs now);

  // Each worker scans in the lane of its number. The first function returns the table in which it
  // continues, or nullopt if none is left for it. The caller of the second holds its partition.
  std::optional<std::uint32_t> table_to_scan(unsigned lane);
  void scan_table(unsigned lane, std::uint32_t table, UnixMs now, std::int64_t& work);
  bool is_scanning() const;

  bool has_graphs() const { return with_graphs_ != 0; }
  // Appends the next job of each graph that has work. The jobs may run on any thread.
  void take_jobs(std::vector<vectors::Graph::Job>& jobs);

  // The caller of the following functions holds all partitions, or reads them shared.
  // Brings the index up to date, apart from its scan, and returns false if the work has not
  // sufficed for that.
  bool prepare(Index& index, UnixMs now, std::int64_t& work);
  // Continues the scan until this index needs it no more.
  void scan_for(const Index& index, UnixMs now, std::int64_t& work);
  const store::Entry* entry_of(Bytes key) const;
  // The same for several keys, which is faster. `entries` has a place for each.
  void find_entries(std::span<const Bytes> keys, const store::Entry** entries) const;
  Figures figures_of(const Index& index) const;
  std::shared_mutex& mutex() const { return mutex_; }

 private:
  // The key of a record is followed by a Capture and its bytes for each index whose prefixes cover
  // it.
  struct Record {
    std::uint64_t hash;
    std::size_t begin, key_size, size;
    std::uint32_t table;
    std::uint64_t birth = 0;  // counts the new keys; 0 if the key has only changed
    bool is_removed = false;  // the key has left the indexes, and the captures are out of date
  };
  struct Capture {
    Index* index;
    std::size_t size;
  };
  struct Pending {
    std::string bytes;
    std::vector<Record> records;
    HashSlots<std::uint32_t> numbers;

    store::Key key_of(const Record& record) const {
      return {Bytes(bytes).substr(record.begin, record.key_size), record.hash, record.table};
    }
  };

  using Listed = std::pair<const Pending*, const Record*>;
  static constexpr std::size_t kGroupSize = 32;

  bool needs_value(const store::Entry& entry) const override;
  void on_insertion(std::uint32_t table, const store::Entry& entry) override;
  void before_write(std::uint32_t table, const store::Entry& entry) override;
  void before_removal(std::uint32_t table, const store::Entry& entry) override;

  Record* find_record(std::uint32_t table, const store::Entry& entry, bool captures);
  Pending& pending_of(std::uint32_t table) { return pending_[table % pending_.size()]; }
  void update(const Pending& pending, const Record& record, const store::Entry* entry, UnixMs now);
  void update(std::span<const Listed> records, UnixMs now);
  void note_graphs(Index& index);
  void count_passing();
  void settle_locked(const store::LockSet& partitions, UnixMs now);
  void apply_updates();
  void note_scan();
  bool has_room_for(const Index& failed) const;
  void begin_build(Index& index, Index::Build build);
  void end_build(Index& index);
  void enter(std::unique_ptr<Index>& place, std::unique_ptr<Index> index);
  std::unique_ptr<Index> take_out(std::unique_ptr<Index>& place);

  std::atomic<std::uint64_t> births_ = 0;
  const store::Keyspace& keyspace_;
  const store::TableSet& tables_;
  const Host host_;
  store::Charge passing_;
  Catalog catalog_;
  std::map<std::string, std::unique_ptr<Index>, std::less<>> by_name_;
  Extractors extractors_;
  Prefixes prefixes_;
  Updates updates_;  // empty unless the mutex is held
  Scan scan_;
  std::map<Bytes, Index*> unbuilt_;  // those with a build, by name
  std::vector<Index*> linking_;      // their graphs may have work
  std::size_t with_graphs_ = 0, passing_bytes_of_graphs_ = 0;
  std::vector<Pending> pending_;  // by partition
  std::array<std::atomic<std::uint64_t>, store::LockSet::kWords> unsettled_{};
  mutable std::shared_mutex mutex_;
};

}  // namespace banyan::search
