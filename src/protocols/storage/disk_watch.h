// DiskWatch: notices a disk that keeps replies waiting without ever reporting an error.
//
//   works --no progress for kStall--> stalls --none for kHang--> hangs --progress--> works
//
// Vocabulary   The disk makes *progress* when it completes an operation of the kind that replies
//              wait for: a sync with `appendfsync always`, otherwise a write. While it *stalls*,
//              replies go on waiting, but a primary that has replicas stops telling failure
//              detectors that it is well. When it *hangs*, it is treated like a disk that fails:
//              writes are refused, and reads are answered.
// Invariants   The watch never decides a failover. After each progress the disk works for at least
//              kStall, which is longer than the period of a Sentinel's PINGs. So a disk whose syncs
//              take less than the failure timeout causes no failover, however long it stays so.
//              Time in which the process itself stood still is not counted.
// Threads      None.
#pragma once

#include <cstdint>
#include <optional>

#include "base/log_line.h"
#include "base/time.h"

namespace banyan::storage {

class DiskWatch {
 public:
  enum class State : std::uint8_t { works, stalls, hangs };
  static constexpr Duration kStall = 1500ms, kHang = 5s;

  // `progress`: a number that changes with each progress; nullopt while nothing waits for the disk.
  // Called several times a second, and when a sync has ended.
  std::optional<LogLine> look(std::optional<std::int64_t> progress, Instant now);

  State state() const;
  Duration silence() const { return silence_; }  // for how long there has been no progress

 private:
  std::optional<std::int64_t> progress_;
  Instant looked_at_{};
  Duration silence_{};
  Instant quiet_until_{};  // a slow disk stalls at each sync, which must not fill the log
};

}  // namespace banyan::storage
