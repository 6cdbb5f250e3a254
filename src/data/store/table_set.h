// TableSet: the tables of one database, or of one database at the moment of a cut.
//
// Vocabulary   A set is *open* when it has had a key. Before that all of its tables are the empty
//              ones that closed sets share: a database that is never used costs next to nothing.
// Invariants   What is known of all tables together is kept with each change, so that no command
//              and no timer has to look at each of them.
// Threads      As for Table; the totals may be read by any thread and are then a little old.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>

#include "data/store/table.h"
#include "data/store/value_observer.h"

namespace banyan::time_series {
class LabelIndex;
}

namespace banyan::store {

// Values that not every server can hold.
enum class Rarity : std::uint8_t { stream_with_producers, stream_with_released, first_opaque };
constexpr Rarity rarity_of(values::Type opaque) {
  return static_cast<Rarity>(std::to_underlying(Rarity::first_opaque) + std::to_underlying(opaque) -
                             values::kFirstOpaque);
}
inline constexpr std::size_t kRarities =
    std::to_underlying(Rarity::first_opaque) + values::kOpaqueTypes.size();

class TableSet {
 public:
  // Open from the beginning when the context has no tables for closed sets.
  TableSet(std::uint32_t tables, const TableContext& context);
  TableSet(const TableSet&) = delete;
  TableSet& operator=(const TableSet&) = delete;
  ~TableSet();

  bool is_open() const { return content() != nullptr; }
  std::uint32_t table_count() const { return count_; }
  // To read, and to change what is there.
  Table& table(std::uint32_t number) { return tables_.load(std::memory_order_acquire)[number]; }
  const Table& table(std::uint32_t number) const {
    return tables_.load(std::memory_order_acquire)[number];
  }
  // To insert a key.
  Table& table_to_fill(std::uint32_t number) {
    // (Not is_open(): the worker that opens the set may have got no further than that.)
    if (tables_.load(std::memory_order_acquire) == context_->empty_tables) [[unlikely]]
      open();
    return table(number);
  }
  std::uint32_t number_of(const Table& table) const {
    return static_cast<std::uint32_t>(&table - content()->tables.get());
  }

  ValueObserver* observer() const { return observer_.get(); }  // null if there is none
  // Must be called alone on the node.
  void set_observer(std::unique_ptr<ValueObserver> observer) { observer_ = std::move(observer); }

  // The labels of the time series in a partition, under its lock. Null until it has had a series.
  time_series::LabelIndex* labels(unsigned partition) const {
    return is_open() ? content()->labels[partition].get() : nullptr;
  }

  // From now on the tables share `context` with others. Alone on the node.
  void join(const TableContext& context);

  std::uint64_t size() const;
  std::uint64_t expiring_count() const;
  bool has_expiring_fields() const;          // of hashes
  std::uint64_t hashes_with_expiry() const;  // nothing may change meanwhile
  bool has(Rarity rarity) const {
    return is_open() &&
           content()->rarities[std::to_underlying(rarity)].load(std::memory_order_relaxed) != 0;
  }
  std::size_t overhead_bytes() const;
  // With keys and values, as a few keys of each table suggest. Nothing may change meanwhile.
  std::size_t estimated_bytes() const;

  // The first table from `from` on that has keys; table_count() when there is none.
  std::uint32_t next_used(std::uint32_t from) const;
  // The first table from `from` on where a key, or a field of a hash, may expire before `time`;
  // table_count() when there is none.
  std::uint32_t next_due(std::uint32_t from, UnixMs time) const;
  UnixMs soonest_expiry(std::uint32_t number) const {
    return content()->soonest[number].load(std::memory_order_relaxed);
  }
  // Some table with keys, or with keys that have an expiry: each is as likely as it has many.
  // table_count() when there is none. While others write, it may have lost them.
  std::uint32_t random_table(Rng& rng, bool only_expiring = false) const;

 private:
  friend class Table;  // tells of its changes, under the lock of its partition

  // Of the tables of one partition together; kept where a partition has more than one.
  struct alignas(64) Totals {
    std::atomic<std::uint64_t> keys = 0, expiring = 0, bytes = 0;
  };
  struct Content {
    Content(std::uint32_t count, const TableSet& owner, const TableContext& context);
    ~Content();
    std::unique_ptr<Table[]> tables;
    std::unique_ptr<std::atomic<std::uint64_t>[]> used;  // a bit for each table: it has keys
    std::unique_ptr<std::atomic<UnixMs>[]> soonest;      // of each table: see next_due()
    std::unique_ptr<Totals[]> totals;
    std::unique_ptr<std::unique_ptr<time_series::LabelIndex>[]> labels;    // by partition
    mutable std::array<std::atomic<std::uint64_t>, kRarities> rarities{};  // numbers of keys
  };

  const Content* content() const { return content_.load(std::memory_order_acquire); }
  void open();
  static void add(std::atomic<std::uint64_t>& to, std::uint64_t more) {
    to.store(to.load(std::memory_order_relaxed) + more, std::memory_order_relaxed);
  }
  Totals* totals_of(const Table& table) const {
    Totals* totals = content()->totals.get();
    return totals == nullptr ? nullptr : totals + (number_of(table) & (context_->partitions - 1));
  }
  std::uint64_t sum(std::atomic<std::uint64_t> Totals::* figure) const;
  std::uint64_t keys_of_partition(unsigned partition, bool only_expiring) const;

  void count(const Table& table, std::int64_t keys, std::int64_t expiring) const {
    Totals* totals = totals_of(table);
    if (totals == nullptr) return;
    add(totals->keys, static_cast<std::uint64_t>(keys));
    add(totals->expiring, static_cast<std::uint64_t>(expiring));
  }
  void count_bytes(const Table& table, std::size_t more) const {
    if (Totals* totals = totals_of(table)) add(totals->bytes, more);
  }
  void count_rarity(Rarity rarity, std::int64_t more) const {
    const std::atomic_ref stored(context_->stored_rarities);
    if (const std::uint32_t bit = 1U << std::to_underlying(rarity); more > 0 && (stored & bit) == 0)
      stored |= bit;
    content()->rarities[std::to_underlying(rarity)].fetch_add(static_cast<std::uint64_t>(more),
                                                              std::memory_order_relaxed);
  }
  time_series::LabelIndex& labels_of(const Table& table) const;
  void set_used(const Table& table, bool is_used) const;
  void lower_soonest(const Table& table, UnixMs at) const {
    std::atomic<UnixMs>& soonest = content()->soonest[number_of(table)];
    if (at < soonest.load(std::memory_order_relaxed)) soonest.store(at, std::memory_order_relaxed);
  }
  void set_soonest(const Table& table, UnixMs at) const {
    content()->soonest[number_of(table)].store(at, std::memory_order_relaxed);
  }

  std::uint32_t count_;
  const TableContext* context_;
  std::atomic<Table*> tables_;
  std::atomic<const Content*> content_ = nullptr;  // null: not open
  std::unique_ptr<ValueObserver> observer_;
};

}  // namespace banyan::store
