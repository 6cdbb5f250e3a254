// Reads one file of an append-only directory to its end, or to where a second has passed.
//
// Threads   None.
// Failure   Errc::io. What is wrong with the file stands in the outcome.
#pragma once

#include <optional>
#include <string>

#include "data/persist/aof_parser.h"
#include "programs/check/console.h"

namespace banyan::check {

struct AofScan {
  std::uint64_t size = 0;
  std::uint64_t begin = 0;  // of the commands: behind a snapshot, if the file begins with one
  bool has_snapshot = false;
  bool is_snapshot_sane = true;  // otherwise nothing behind it was read
  bool has_commands = false;
  std::optional<std::int64_t> first_time;  // that the file names, in seconds since 1970
  std::optional<std::int64_t> created;     // of the snapshot
  bool is_over = false;  // what follows `verdict.whole_bytes` is of a later second
  persist::AofVerdict verdict;
  std::optional<persist::AofPosition> position;  // that the file leads to
};

// `position`: that the files before it led to. `until`: the last second that is wanted.
Result<AofScan> scan_aof(const Console& console, const std::string& path,
                         const std::optional<persist::AofPosition>& position,
                         std::optional<std::int64_t> until);

// Whether `path` begins as an RDB file does.
Result<bool> begins_with_snapshot(Files& files, const std::string& path);

}  // namespace banyan::check
