// Chooses which of two copies of the data to load at the start: the append-only file or the
// snapshot. The newer one wins, whatever `appendonly` says: that setting decides only how data are
// saved from now on.
//
// Vocabulary   The *cut* of a snapshot is the time of its data. Banyan's snapshots store it in
//              milliseconds, and whether there was an append-only file, which then has the same
//              data and all later writes. Redis stores it in seconds.
// Invariants   The copy that is not loaded stays on the disk. If a new file would replace it, it is
//              renamed, and the log says so.
// Threads      The main worker's. The calls block on the disk.
// Failure      Errc::io. The loader reports errors in the copy itself.
#pragma once

#include <optional>

#include "base/result.h"
#include "base/time.h"

namespace banyan::node {

class Node;

// The ages of the two copies; nullopt if unknown.
struct CopyAges {
  std::optional<UnixMs> snapshot_cut = {};
  bool is_cut_exact = false;               // else it is the begin of a second
  std::optional<bool> had_aof = {};        // at the snapshot's cut
  std::optional<UnixMs> base_cut = {};     // of the snapshot that the append-only file begins with
  std::optional<UnixMs> aof_written = {};  // when that file was written to last
  std::optional<UnixMs> snapshot_written = {};
  bool is_base_repaired = false;  // the snapshot may then have keys that the newer copy lacks
};
// The file of the snapshot came after the last write to the append-only file. With appendonly no it
// is then loaded even if its data are older: that is how administrators of Redis restore a backup.
bool is_restored_backup(const CopyAges& ages);

enum class Newer : std::uint8_t { snapshot, append_only_file, unknown };
Newer newer_copy(const CopyAges& ages);

enum class DataSource : std::uint8_t { nothing, snapshot, append_only_file };
// `has_backup`: the snapshot is not the one that this server left (data_directory.h).
Result<DataSource> choose_data(Node& node, bool has_backup);

}  // namespace banyan::node
