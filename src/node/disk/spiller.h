// Spiller: decides when values move to the disk, when writers wait for that, and when it is no use.
//
// Vocabulary   The *mark* is nine tenths of the memory limit. The disk *helps* while spilling can
//              bring the memory down. Otherwise the eviction policy applies as without a disk.
// How it works Above the mark, the sweep spills the values that have not been used, and above the
//              limit all that it meets, while writers are *held*. Without such pressure it goes on
//              slowly, so that the ages still tell which values are in use.
// Invariants   Writers are held only while the disk makes progress, or has done so within
//              kPatience. The disk does not help if a whole pass above the mark has found less than
//              a tenth of the limit to spill, because the values in use need some memory too.
// Threads      on_demand() and the questions: any worker. The rest: the main worker's. All are
//              called inside the gate and without locks.
#pragma once

#include "node/disk/sweep.h"
#include "node/node.h"

namespace banyan::node {

struct MemoryLevel {
  std::int64_t used = 0, limit = 0;  // as for maxmemory; the limit is 0 if there is none

  std::int64_t mark() const { return limit / 10 * 9; }
  bool is_above_mark() const { return limit != 0 && used > mark(); }
  bool is_above_limit() const { return limit != 0 && used > limit; }
};

class Spiller {
 public:
  using FindLevel = std::function<MemoryLevel()>;
  Spiller(Node& node, Segments& segments, FindLevel find_level)
      : node_(node),
        segments_(segments),
        find_level_(std::move(find_level)),
        sweep_(node.keyspace(), segments) {}

  // A worker is about to take memory. Returns how much it may take before it must call again, which
  // is 0 while the writers are held.
  std::int64_t on_demand(unsigned worker);
  // Returns true if there is more to do at once.
  bool on_turn();
  // `progress` grows whenever the disk has done something that may lead to more room.
  void tick(bool hangs, std::uint64_t progress);
  // What the sweep has found says nothing after a change of the limit, or after a load, whose
  // tables were out of its reach. Any thread.
  void forget_findings();

  MemoryLevel level() const { return find_level_(); }
  bool helps() const { return segments_.share() != 0 && !is_failing() && !finds_little_; }
  bool is_failing() const { return segments_.has_trouble() || is_stuck_; }
  bool finds_little() const { return finds_little_; }
  std::int64_t movable_bytes() const { return movable_bytes_; }  // as the last pass has left them
  bool holds_writers() const { return holds_writers_; }
  std::uint64_t holds() const { return holds_; }

 private:
  static constexpr Duration kPatience = 5s, kSlice = 200us, kAgeingPass = 1min;
  static constexpr std::int64_t kDemandBytes = 128L * 1024;

  bool spill(const MemoryLevel& level, Duration budget);
  void catch_up();
  void age();
  Sweep::Step step(Sweep::Spills spills, const MemoryLevel& level);
  void doubt_findings();
  bool must_hold(const MemoryLevel& level) const;
  void release_writers();

  Node& node_;
  Segments& segments_;
  const FindLevel find_level_;
  Sweep sweep_;
  std::atomic<bool> is_wanted_ = false, holds_writers_ = false;
  std::atomic<bool> finds_little_ = false, is_stuck_ = false;
  std::atomic<std::uint64_t> holds_ = 0;
  std::atomic<bool> is_pass_under_pressure_ = false;
  std::atomic<std::int64_t> movable_bytes_ = 0;
  std::uint64_t progress_ = 0;
  std::optional<Instant> stalled_since_;  // the first tick that found held writers and no progress
};

}  // namespace banyan::node
