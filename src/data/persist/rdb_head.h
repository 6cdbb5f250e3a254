// What the head of an RDB file says of its age and history, without the rest being read.
//
// Threads   None. The call blocks on the disk.
// Failure   Errc::io, or corrupt when the file does not begin as an RDB file does.
#pragma once

#include <optional>
#include <string>

#include "base/env.h"
#include "base/result.h"
#include "base/time.h"
#include "data/log/ancestry.h"

namespace banyan::persist {

// Ours; Redis skips fields that it does not know.
inline constexpr Bytes kAuxCutMs = "banyan-cut-ms";
inline constexpr Bytes kAuxHadAof = "banyan-had-aof";
inline constexpr Bytes kAuxAncestry = "banyan-ancestry";
inline constexpr Bytes kAuxLastWrite = "banyan-last-write";
inline constexpr Bytes kAuxWatched = "banyan-watched";
// The writer of the file stores the members of its group, if it has any, in a file of their own.
inline constexpr Bytes kAuxStoresMembers = "banyan-stores-members";
inline constexpr Bytes kAuxLocalWrites = "banyan-local-writes";
inline constexpr Bytes kAuxAsOfMs = "banyan-as-of-ms";
inline constexpr Bytes kAuxRepaired = "banyan-repaired";  // by banyan-check: keys may be missing

struct RdbHead {
  std::optional<std::int64_t> created_unix_seconds;
  std::optional<UnixMs> cut_ms;
  std::optional<bool> had_aof;  // there was an append-only file at the cut, which was complete
  bool is_repaired = false;
  bool stores_members = false;
  std::optional<log::Position> position, last_write;
  log::Ancestry ancestry;

  std::optional<UnixMs> cut() const {
    if (cut_ms || !created_unix_seconds) return cut_ms;
    return *created_unix_seconds * 1000;
  }
};

// Returns the first few kilobytes of the RDB, decompressed if necessary.
Result<std::string> read_rdb_start(Files& files, const std::string& path);
Result<RdbHead> read_rdb_head(Files& files, const std::string& path);

}  // namespace banyan::persist
