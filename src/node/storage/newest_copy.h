// Decides which of two copies of the data is newer: the append-only file or the snapshot. Their
// histories decide if one continues the other, and their ages decide otherwise.
//
// Vocabulary   The *cut* of a snapshot is the time of its data. Banyan's snapshots store it in
//              milliseconds, and whether there was an append-only file, which then got all later
//              writes. Redis stores it in seconds.
// Threads      None; pure functions.
#pragma once

#include <optional>

#include "base/time.h"
#include "protocols/quorum/history.h"

namespace banyan::node {

// The ages of the two copies; nullopt if unknown.
struct CopyAges {
  std::optional<UnixMs> snapshot_cut = {};
  bool is_cut_exact = false;               // else it is the begin of a second
  std::optional<bool> had_aof = {};        // at the snapshot's cut
  std::optional<UnixMs> base_cut = {};     // of the snapshot that the append-only file begins with
  std::optional<UnixMs> aof_written = {};  // when that file was written to last
  std::optional<UnixMs> snapshot_written = {};
};
// The file of the snapshot came after the last write to the append-only file. With appendonly no it
// is then loaded even if its data are older: that is how administrators of Redis restore a backup.
bool is_restored_backup(const CopyAges& ages);

// The histories of the two copies (file_histories.h); nullopt if a file does not record one.
struct CopyHistories {
  std::optional<quorum::History> snapshot = {}, aof = {};
  bool is_aof_whole = true;  // otherwise it lacks an unknown part of the writes in its history

  bool aof_has_all() const;
};

enum class Newer : std::uint8_t { snapshot, append_only_file, neither, unknown };
Newer newer_copy(const CopyAges& ages, const CopyHistories& histories = {});

}  // namespace banyan::node
