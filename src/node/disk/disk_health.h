// DiskHealth: notices that the disk with the cold values hangs or has lost some, and tells the
// node.
//
// Vocabulary   A record is *damaged* if its last read has failed. It counts as long as its key has
//              it, and is read again every second, in case the failure passes.
// Invariants   While the disk stalls or a record is damaged, Policy::data_disk_error says so. The
//              node then counts as unhealthy, and refuses PING if another node could replace it.
// Threads      note_failure(), hangs() and has_damage(): any. The rest: the main worker's, inside
//              the gate and without locks.
#pragma once

#include <map>

#include "node/disk/segments.h"
#include "node/node.h"
#include "protocols/storage/disk_watch.h"

namespace banyan::node {

class DiskHealth {
 public:
  DiskHealth(Node& node, Segments& segments) : node_(node), segments_(segments) {}

  void note_failure(const store::ColdRead& read);
  // Returns the records that are to be read again.
  std::vector<store::ColdRead> tick();

  bool hangs() const { return hangs_; }
  static Error hang_error();
  bool has_damage() const { return has_damage_; }
  std::uint64_t failed_reads() const { return failed_reads_; }
  const storage::DiskWatch& watch() const { return watch_; }

 private:
  static constexpr std::size_t kDamagesMax = 64;  // others are found again by their next read

  struct Damage {
    unsigned database;
    std::string key, cause;
  };
  void watch_calls(Instant now);
  void watch_writes(Instant now);
  std::vector<store::ColdRead> review_damages();
  void publish(const std::string& error);

  Node& node_;
  Segments& segments_;
  storage::DiskWatch watch_;
  std::atomic<bool> hangs_ = false, has_damage_ = false;
  std::atomic<std::uint64_t> failed_reads_ = 0;
  std::mutex mutex_;
  std::map<std::uint64_t, Damage> damages_;  // under the mutex, by ColdPlace::id()
  std::string damage_error_, logged_trouble_;
  Instant next_review_{}, next_retry_{};
};

}  // namespace banyan::node
