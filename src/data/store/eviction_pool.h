// EvictionPool: the best keys to evict, of those that samples have shown so far.
//
// Vocabulary   The *score* of a key tells how readily it may go: the highest goes first. A *row* is
//              some buckets, one behind the other, where samples come from; behind the last one of
//              a table comes the next table's first.
// How it works A row begins at a random place, and tables with more keys are drawn more often: so
//              every key is as likely to be looked at as any other, and what the next sample will
//              read can be fetched ahead. Buckets are ordered by hash: neighbours have nothing in
//              common. Good candidates stay in the pool until they are evicted: with five keys a
//              sample, what goes is nearly always among the worst fifth of all keys.
// Threads      The owner's. gather() locks one partition at a time: the caller holds none.
#pragma once

#include <algorithm>
#include <array>
#include <vector>

#include "data/store/bucket_chain.h"
#include "data/store/keyspace.h"

namespace banyan::store {

struct Candidate {
  std::uint64_t score = 0;
  const Entry* entry = nullptr;  // to be compared only (Table::find_entry): it may be gone
  unsigned database = 0;
  std::uint32_t table = 0, bucket = 0;
};

class EvictionPool {
 public:
  static constexpr std::size_t kSize = 16;

  explicit EvictionPool(unsigned databases) : rows_(databases), surpluses_(databases) {}

  // Looks at about `keys` keys of a database.
  struct Sample {
    unsigned database = 0;
    std::size_t keys = 5;
    bool only_expiring = false;
  };
  // `may_use(table)`: whether keys of that table may go. `score(entry)`: see above. False when
  // there was no key to look at.
  template <class MayUse, class Score>
  bool gather(Keyspace& keyspace, const Sample& sample, Rng& rng, const MayUse& may_use,
              const Score& score) {
    Row& row = rows_[sample.database];
    const TableSet& tables = keyspace.database(sample.database);
    // Buckets are read whole: what the last sample saw too many counts for this one.
    std::size_t& surplus = surpluses_[sample.database];
    std::size_t seen = empty() ? 0 : surplus;
    for (unsigned draws = 0; seen < sample.keys;) {
      if (row.left == 0) {
        if (draws++ == kDrawsMax) break;
        const std::uint32_t table = tables.random_table(rng, sample.only_expiring);
        if (table == tables.table_count()) break;
        row = {.table = table, .left = kRowKeys};
      }
      const std::size_t here = may_use(row.table) ? look(keyspace, sample, row, rng, score) : 0;
      seen += here;
      row.left -= std::min(row.left, std::max<std::size_t>(here, 1));
      if (here == 0 || row.bucket == kNoBucket)
        row = {next_table(tables, row.table, sample.only_expiring), 0, row.left};
    }
    surplus = seen - std::min(seen, sample.keys);
    return seen != 0;
  }

  bool empty() const { return count_ == 0; }
  void clear() { count_ = 0; }
  // Requires: !empty().
  Candidate take_best() { return candidates_[--count_]; }

  void offer(const Candidate& candidate) {
    if (count_ == kSize && candidate.score <= candidates_[0].score) return;
    const auto end = candidates_.begin() + static_cast<std::ptrdiff_t>(count_);
    if (std::any_of(candidates_.begin(), end,
                    [&](const Candidate& c) { return c.entry == candidate.entry; }))
      return;
    const auto at =
        std::lower_bound(candidates_.begin(), end, candidate.score,
                         [](const Candidate& c, std::uint64_t score) { return c.score < score; });
    if (count_ < kSize) {
      std::move_backward(at, end, end + 1);
      *at = candidate;
      ++count_;
    } else {  // the worst one goes
      std::move(candidates_.begin() + 1, at, candidates_.begin());
      *(at - 1) = candidate;
    }
  }

 private:
  static constexpr std::uint32_t kAnyBucket = ~0U, kNoBucket = ~1U;
  struct Row {
    std::uint32_t table = 0, bucket = kAnyBucket;
    std::size_t left = 0;  // keys
  };
  static constexpr std::size_t kRowKeys = 64;  // a row of small tables has as many as others
  static constexpr unsigned kDrawsMax = 16;

  static std::uint32_t next_table(const TableSet& tables, std::uint32_t after, bool only_expiring) {
    const auto from = [&](std::uint32_t table) {
      return only_expiring ? tables.next_due(table, kNever) : tables.next_used(table);
    };
    const std::uint32_t next = from(after + 1);
    return next != tables.table_count() ? next : from(0) % tables.table_count();
  }

  // Offers the keys of the next bucket that has some, and returns how many there are: 0 at the end
  // of the table.
  template <class Score>
  std::size_t look(Keyspace& keyspace, const Sample& sample, Row& row, Rng& rng,
                   const Score& score) {
    std::size_t seen = 0;
    const LockSet lock = lock_of_table(row.table);
    keyspace.lock(lock);
    Table& table = keyspace.database(sample.database).table(row.table);
    if (row.bucket == kAnyBucket)
      row.bucket = static_cast<std::uint32_t>(rng.below(std::max(table.bucket_count(), 1U)));
    row.bucket = table.next_used(row.bucket, sample.only_expiring);
    if (row.bucket < table.bucket_count()) {
      for_each_slot(&table.bucket_head(row.bucket), [&](const Bucket& b, unsigned slot) {
        if (sample.only_expiring && !b.is_expiring(slot)) return;
        const Entry* const entry = b.entry(slot);
        offer({score(*entry), entry, sample.database, row.table, row.bucket});
        ++seen;
      });
      table.prefetch_entries(++row.bucket);
      if (row.bucket == table.bucket_count()) row.bucket = kNoBucket;
    }
    keyspace.unlock(lock);
    return seen;
  }

  std::vector<Row> rows_;                         // by database
  std::vector<std::size_t> surpluses_;            // too
  std::array<Candidate, kSize> candidates_ = {};  // by score, the best one last
  std::size_t count_ = 0;
};

}  // namespace banyan::store
