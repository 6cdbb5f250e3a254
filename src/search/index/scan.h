// Scan: builds the indexes of one database from the keys that existed before them.
//
// Vocabulary   A *pass* visits all keys once, for all indexes that were waiting when it began. The
//              *room* is the memory that the server can still give to data and indexes.
// Invariants   A pass takes at most the room that it found, or that has become free since, and a
//              small allowance. It therefore causes no eviction that the writes would not cause.
// Threads      As for Indexes (indexes.h), whose mutex the caller holds.
// Failure      If the room does not suffice, the largest index of the pass fails, and the others go
//              on.
#pragma once

#include "search/index/prefixes.h"

namespace banyan::search {

struct Room {
  std::int64_t bytes = INT64_MAX / 2;
  std::int64_t allowance = 0;     // an index that has fitted before may need a little more
  std::int64_t thread_bytes = 0;  // see ThreadMemory
};

class Scan {
 public:
  Scan(const store::Keyspace& keyspace, const store::TableSet& tables, const Prefixes& prefixes,
       std::function<Room()> find_room)
      : keyspace_(keyspace),
        tables_(tables),
        prefixes_(prefixes),
        find_room_(std::move(find_room)) {}

  // Requires: the index has a build, and is not there yet.
  void add(Index& index);
  void remove(const Index& index);

  // Returns the table in which the scan continues, or nullopt if it has nothing to do.
  std::optional<std::uint32_t> table() const {
    return passing_.empty() ? std::nullopt : std::optional(table_);
  }
  // Spends some of `work`, as long as `goes_on` returns true. The caller holds the partition of
  // table() whenever it does.
  void advance(UnixMs now, std::int64_t& work, const std::function<bool()>& goes_on);
  double share_of(const Index& index) const;
  // The memory that the present pass has taken beyond its room, or may take in its next slice, and
  // that of the indexes which have failed and have not been emptied yet.
  std::size_t excess_bytes() const {
    return static_cast<std::size_t>(excess_of_pass() + failed_bytes_);
  }
  void on_failures_emptied() { failed_bytes_ = 0; }
  // Returns the indexes that have been completed or have failed since the last call.
  std::vector<Index*> take_ended() { return std::exchange(ended_, {}); }

 private:
  void visit_bucket(UnixMs now, std::int64_t& work);
  std::int64_t excess_of_pass() const {
    constexpr std::int64_t kBytesOfSlice = 512L << 10;
    return taken_ == 0 ? 0 : std::max(kBytesOfSlice - left_, 0L);
  }
  void end_pass();
  void pay(const Room& before, const Room& after);
  void fail_largest();

  const store::Keyspace& keyspace_;
  const store::TableSet& tables_;
  const Prefixes& prefixes_;
  const std::function<Room()> find_room_;
  std::vector<Index*> passing_, waiting_, ended_;
  std::uint32_t table_ = 0;
  std::uint64_t cursor_ = 0, keys_seen_ = 0;
  std::int64_t taken_ = 0, left_ = 0, failed_bytes_ = 0;
};

}  // namespace banyan::search
