// Transit: the account of the memory that data in transit hold, which keeps the process within
// `memory-budget`.
//
// Vocabulary   Data are *in transit* while a snapshot, a slot move or a replica that lags needs
//              them. Their *room* is what the budget has left beside the other data.
// How it works Beyond its room, memory is *short*, and the spool moves data to disk. If the writers
//              are faster than the disk, or there is none, the account goes on growing until the
//              writers are *held* by a pause. The pause lasts while the account shrinks. If that
//              stands still, the transfers that do not advance are ended.
// Cost         A turn in which nothing is in transit tests three flags.
// Threads      The main worker's; INFO reads alone on the node.
#pragma once

#include "node/storage/disk_account.h"
#include "node/storage/spool.h"

namespace banyan::node {

class Transit {
 public:
  explicit Transit(Node& node) : node_(node), spool_(node) {}

  Spool& spool() { return spool_; }
  DiskAccount& disk() { return disk_; }
  // The part of the log beyond the backlog that is in memory because a replica needs it.
  void set_log_bytes(std::int64_t bytes) { log_bytes_ = bytes; }
  void on_turn();
  void tick();

  std::int64_t held_bytes() const;
  std::int64_t room() const;
  bool holds_writers() const { return holds_writers_; }
  std::uint64_t holds() const { return holds_; }  // how often the writers were held
  // Whether `more` bytes of a second copy fit beside the `first` bytes of data that this node has.
  bool has_room_for_copy(std::int64_t first, std::int64_t more) const;

 private:
  static constexpr Duration kStandstillMax = 2s;

  void review();
  void set_hold(bool holds);

  Node& node_;
  Spool spool_;
  DiskAccount disk_{node_, spool_};
  std::int64_t log_bytes_ = 0;
  bool holds_writers_ = false;
  // What had been reached when the writers' wait last advanced.
  struct Advance {
    Instant at{};
    std::int64_t held = 0;
    std::uint64_t written = 0;
  } advance_;
  std::uint64_t holds_ = 0;
  Instant next_notice_{};
};

}  // namespace banyan::node
