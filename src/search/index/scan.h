// Scan: builds the indexes of one database from the keys that existed before them.
//
// Vocabulary   A *pass* visits all keys once, for all indexes that were waiting when it began. Each
//              worker has a *lane*, in which it visits one table after another. The *room* is the
//              memory that the server can still give to data and indexes.
// How it works The workers read and analyse their keys at the same time, and take turns at entering
//              them into the indexes (updates.h).
// Invariants   A pass takes at most the room that it found, or that has become free since, and a
//              small allowance. It therefore causes no eviction that the writes would not cause.
// Threads      The caller holds the mutex of the indexes (indexes.h). To advance a lane, it must
//              also hold the partition of the table that this lane is visiting.
// Failure      If the room does not suffice, the largest index of the pass fails, and the others go
//              on. If it had complete fields before, the next pass removes its new ones.
#pragma once

#include <shared_mutex>

#include "search/index/prefixes.h"
#include "search/index/updates.h"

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
  void remove(Index& index);

  bool is_running() const { return !passing_.empty(); }
  // Returns the table of this lane, and gives it the next one if it has none. The result is nullopt
  // if no table is left. If the other lanes have none either, the pass ends.
  std::optional<std::uint32_t> open(unsigned lane);
  // Returns a lane that has a table, or else 0.
  unsigned busy_lane() const;
  // Spends some of `work` on the table that open() has just returned. If `lock` is not null, it is
  // released while keys are read.
  void advance(unsigned lane, UnixMs now, std::int64_t& work,
               std::unique_lock<std::shared_mutex>* lock);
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
  struct Lane {
    explicit Lane(const HashSecret& secret) : updates(secret) {}
    std::optional<std::uint32_t> table;
    std::uint64_t cursor = 0;
    Updates updates;
  };

  std::int64_t excess_of_pass() const {
    constexpr std::int64_t kBytesOfSlice = 512L << 10;
    return taken_ == 0 ? 0 : std::max(kBytesOfSlice - left_, 0L);
  }
  const store::Entry& bring_back(std::uint32_t number, const store::Entry& stub,
                                 std::int64_t& work) const;
  void rewind();
  void end_pass();
  void fail_largest();

  const store::Keyspace& keyspace_;
  const store::TableSet& tables_;
  const Prefixes& prefixes_;
  const std::function<Room()> find_room_;
  std::vector<Index*> passing_, waiting_, ended_;
  // A pass may end while another worker is reading, which then still has its lane.
  std::vector<std::shared_ptr<Lane>> lanes_;
  std::uint32_t next_table_ = 0;
  std::uint64_t keys_seen_ = 0;
  std::int64_t taken_ = 0, left_ = 0, failed_bytes_ = 0;
};

}  // namespace banyan::search
