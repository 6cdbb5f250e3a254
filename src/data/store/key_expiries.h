// KeyExpiries: for each bucket of a table, a time before which none of its keys expires. So expired
// keys are found without a search through all keys with an expiry.
//
// Vocabulary   A bucket is *due* at a time when its own is earlier than that.
// Invariants   A bucket's time is never later than the soonest expiry of its keys. It may be
//              earlier, if that key was deleted or got a later expiry: then one search of the
//              bucket finds nothing, and corrects its time.
// Threads      The thread that holds the lock of the table's partition.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <vector>

#include "base/time.h"
#include "base/touch.h"

namespace banyan::store {

inline constexpr UnixMs kNever = std::numeric_limits<UnixMs>::max();

class KeyExpiries {
 public:
  // Of a table with so many buckets, none of which has a key that expires before `soonest`.
  KeyExpiries(std::uint32_t buckets, UnixMs soonest)
      : buckets_(buckets, soonest), blocks_((buckets + kBlock - 1) / kBlock, soonest) {}

  void prefetch(std::uint32_t bucket) const { prefetch_line(buckets_.data() + bucket); }
  void lower(std::uint32_t bucket, UnixMs at) {
    if (at < buckets_[bucket]) set(bucket, at);
  }
  void set(std::uint32_t bucket, UnixMs at) {
    buckets_[bucket] = at;
    blocks_[bucket / kBlock] = std::min(blocks_[bucket / kBlock], at);
  }
  // The table has one more bucket at its end, with keys of bucket `from`.
  void add_bucket(std::uint32_t from) {
    const auto fresh = static_cast<std::uint32_t>(buckets_.size());
    buckets_.push_back(kNever);
    if (fresh % kBlock == 0) blocks_.push_back(kNever);
    lower(fresh, buckets_[from]);
  }
  // The keys of the last bucket move to bucket `into`.
  void drop_bucket(std::uint32_t into) {
    lower(into, buckets_.back());
    buckets_.pop_back();
    if (buckets_.size() % kBlock == 0) blocks_.pop_back();
  }

  // The first bucket from `from` on that is due at `time`; the number of buckets when there is
  // none.
  std::uint32_t next_due(std::uint32_t from, UnixMs time) {
    const auto count = static_cast<std::uint32_t>(buckets_.size());
    while (from < count) {
      const std::uint32_t block = from / kBlock;
      const std::uint32_t end = std::min((block + 1) * kBlock, count);
      if (blocks_[block] < time) {
        for (; from < end; ++from)
          if (buckets_[from] < time) return from;
        blocks_[block] =
            *std::min_element(buckets_.begin() + block * kBlock, buckets_.begin() + end);
      }
      from = end;
    }
    return count;
  }
  UnixMs soonest() const { return *std::min_element(blocks_.begin(), blocks_.end()); }

 private:
  static constexpr std::uint32_t kBlock = 64;

  std::vector<UnixMs> buckets_;
  std::vector<UnixMs> blocks_;  // the soonest of each 64
};

}  // namespace banyan::store
