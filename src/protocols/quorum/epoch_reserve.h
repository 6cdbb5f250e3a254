// EpochReserve: the epochs in which a node may vote while its disk refuses writes.
//
// Vocabulary   The node's file names an epoch well above the current one. After a restart, the node
//              votes only in epochs after that one. It therefore cannot vote twice in an epoch of
//              the reserve, even if the process ends before the vote is on disk.
// Invariants   has() is true only for epochs that the file covers, and stays true for them.
// Threads      None.
#pragma once

#include <algorithm>

#include "protocols/quorum/epoch.h"

namespace banyan::quorum {

class EpochReserve {
 public:
  static constexpr std::uint64_t kAhead = 1000;
  // `stored`: the epoch that the file names at the start.
  explicit EpochReserve(Epoch stored = {}, std::uint64_t ahead = kAhead)
      : ahead_(ahead), covered_(stored) {}

  // False if the file must be written again to cover the epochs after `current`.
  bool covers(Epoch current) const { return number(current) + ahead_ / 2 <= number(wanted_); }
  void extend(Epoch current) { wanted_ = std::max(wanted_, Epoch{number(current) + ahead_}); }

  // The epoch that a write started now stores in the file.
  Epoch last() const { return wanted_; }
  void on_write() { writing_ = wanted_; }
  void on_stored(bool is_stored) {
    if (is_stored) covered_ = std::max(covered_, writing_);
  }

  bool has(Epoch epoch) const { return epoch <= covered_; }
  Epoch covered() const { return covered_; }

 private:
  std::uint64_t ahead_;
  Epoch wanted_{}, writing_{}, covered_;
};

}  // namespace banyan::quorum
