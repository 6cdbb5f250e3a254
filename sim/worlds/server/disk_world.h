// The disk world: one server with an append-only file on a disk that fails, fills up and forgets,
// and clients that write. The server ends again and again: killed, without power, in the middle of
// something, or told to. Each time it must come back by itself, with all that it promised
// (promises.h); and when all is well again, nothing but the files it needs may be left.
//
// Threads   None.
#pragma once

#include "base/result.h"
#include "base/time.h"

namespace banyan::sim {

struct DiskReport {
  std::uint64_t event_hash = 0;
  std::uint64_t acknowledged = 0;
  unsigned power_cuts = 0;  // also in the middle of a start
  // What the append-only file had to go through (protocols/storage/aof_plan.h).
  unsigned cut_commits = 0;  // the server ended while new files took the place of the old
  unsigned recoveries = 0;   // new files after a failed sync
  unsigned failed_rewrites = 0;
};

// The error says what went wrong, with the server's log.
Result<DiskReport> run_disk_world(std::uint64_t seed, bool trace = false);

}  // namespace banyan::sim
