// Compaction: moves the live records out of segments that are mostly dead, so that these can go.
//
// How it works Records do not name their keys, so a pass over all keys collects the stubs of the
//              *victims*, by *stretches* of their files. Each stretch is read with one call, and a
//              record is appended again if its stub has not changed meanwhile.
// Cost         The collected stubs take at most a sixty-fourth of the memory limit. If there are
//              more, the pass continues after those have been moved.
// Threads      The main worker's, inside the gate and without locks.
// Failure      A record that cannot be read stays where it is, and is reported.
#pragma once

#include <map>

#include "data/store/bucket_pass.h"
#include "data/store/keyspace.h"
#include "node/disk/cold_reads.h"
#include "node/disk/segments.h"

namespace banyan::node {

class Compaction {
 public:
  using OnFailure = std::function<void(const store::ColdRead&)>;
  Compaction(Env& env, store::Keyspace& keyspace, Segments& segments, OnFailure on_failure)
      : env_(env), keyspace_(keyspace), segments_(segments), on_failure_(std::move(on_failure)) {}

  bool is_running() const { return !victims_.empty(); }
  // Begins a round, if one is worthwhile.
  void consider(std::int64_t memory_limit);
  // Works for some microseconds, and returns true if it could go on at once.
  bool step();
  std::uint64_t moved_bytes() const { return moved_bytes_; }

 private:
  static constexpr unsigned kStretchBits = 18;
  static constexpr std::size_t kReadsAtOnce = 4;

  void collect();
  void move(store::ColdRead& read);

  Env& env_;
  store::Keyspace& keyspace_;
  Segments& segments_;
  const OnFailure on_failure_;
  std::vector<std::uint32_t> victims_;
  store::BucketPass pass_;
  bool is_collecting_ = false, has_passed_ = false;
  std::int64_t memory_max_ = 0, memory_left_ = 0;
  std::map<std::uint64_t, std::vector<store::ColdRead>> stretches_;
  std::deque<std::shared_ptr<ColdReads>> reading_;
  std::uint64_t moved_bytes_ = 0, moved_before_round_ = 0;
  Instant rests_until_{};
};

}  // namespace banyan::node
