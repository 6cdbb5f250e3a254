// The histories of a snapshot and of an append-only file, read without loading their data.
//
// Invariants   An append-only file is credited only with records that the loader would accept.
// Threads      None. The calls block on the disk.
// Failure      A file that is damaged or cannot be read has no history. The loader says why.
#pragma once

#include <memory>
#include <optional>

#include "data/persist/aof_folder.h"
#include "data/persist/aof_parser.h"
#include "data/persist/rdb_head.h"
#include "protocols/quorum/history.h"

namespace banyan::node {

std::optional<quorum::History> history_of(const persist::RdbHead& snapshot);

class AofHistoryReader final : private persist::AofSink {
 public:
  AofHistoryReader(const persist::AofFolder& folder, const persist::AofManifest& manifest,
                   const persist::RdbHead& base);

  // Reads another slice of the increments. Returns true at their end.
  bool read_some();
  // The history as far as it has been read, in which every record counts as a write.
  std::optional<quorum::History> history() const;

 private:
  Result<> on_command(std::span<const Bytes>) override { return {}; }
  void on_record(Bytes commands, const persist::AofPosition& end) override;
  Result<> on_time(std::int64_t) override { return {}; }
  bool wants_commands() const override { return false; }
  Result<> read_slice();

  Files& files_;
  std::vector<std::string> paths_;  // of the increments that have not been read to their end
  std::unique_ptr<File> file_;
  std::optional<persist::AofParser> parser_;
  std::string slice_;
  log::Ancestry ancestry_;
  std::optional<persist::AofPosition> end_;
};

}  // namespace banyan::node
