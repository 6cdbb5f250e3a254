// DataChoice: chooses the file that a node loads at its start. That is the one which an
// administrator has restored, or else the newer one (newest_copy.h), whatever `appendonly` says.
// That setting decides only how data are saved from now on.
//
// A restore must be declared, because its files look like those of an accident. The declaration is
// a file, which any script can create and which the server uses up by renaming it. A setting would
// repeat the restore at the next start, and a field would be in every copy of the snapshot.
//
// Invariants   The copy that is not loaded stays on the disk. If it may have writes that the other
//              lacks, or is in the way of a new file, it is renamed, and the log says so.
// Threads      The main worker's. The calls block on the disk.
// Failure      Errc::io, or a declaration that cannot be obeyed. The loader reports errors in the
//              copy itself.
#pragma once

#include <optional>
#include <string>

#include "node/storage/data_directory.h"
#include "node/storage/file_histories.h"
#include "node/storage/newest_copy.h"

namespace banyan::node {

class Node;

enum class DataSource : std::uint8_t { undecided, nothing, snapshot, append_only_file };

class DataChoice {
 public:
  // `may_use_aof` is false if the append-only file in the directory is another server's.
  DataChoice(Node& node, DataDirectory& directory, std::string snapshot, bool may_use_aof);

  // While the result is `undecided`, both files exist, and go_on() compares more of them.
  Result<DataSource> begin();
  Result<DataSource> go_on();

  const std::string& snapshot() const { return snapshot_; }
  // Whether Sentinels may have begun to watch the snapshot's writer without any file saying so.
  bool may_hide_group() const;

 private:
  Result<> look();
  Result<DataSource> obey_declaration();
  Result<DataSource> choose_between(Newer newer);
  Result<DataSource> take_snapshot();
  Result<> set_aside(const std::string& path);

  Node& node_;
  DataDirectory& directory_;
  const std::string snapshot_;
  const bool may_use_aof_;
  std::string aof_;  // its directory or single file
  persist::RdbHead snapshot_head_, base_head_;
  std::optional<AofHistoryReader> reader_;  // nullopt if there is no append-only file
  CopyAges ages_;
  CopyHistories histories_;
};

}  // namespace banyan::node
