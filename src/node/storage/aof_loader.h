// AofLoader: loads the append-only file into the node: the base, then the increments in their
// order. A replay changes the data and nothing else: it saves no file and publishes no message.
//
// Threads   The main worker's, inside the gate; no client is served data meanwhile.
// Failure   Returns which file is damaged, where and why. What follows the damage must not be lost,
//           so the node does not start without it. Only an incomplete end of the last file may be
//           cut off, if aof-load-truncated allows it.
#pragma once

#include <memory>
#include <string>

#include "commands/json/foreign_writes.h"
#include "commands/session.h"
#include "data/persist/aof_file.h"
#include "data/persist/aof_folder.h"
#include "node/log/restored.h"
#include "node/storage/data_loader.h"

namespace banyan::node {

class Node;

// The append-only directory in the settings.
persist::AofFolder aof_folder(Node& node);

class AofLoader final : private persist::AofSink {
 public:
  // Null if there is no append-only file.
  static Result<std::unique_ptr<AofLoader>> open(Node& node, const DataLoader::Options& options);

  // Loads up to `max_bytes` more. True at the end.
  Result<bool> load_some(std::size_t max_bytes);

  std::uint64_t bytes_total() const { return bytes_total_; }
  std::uint64_t bytes_read() const { return bytes_done_ + (reader_ ? reader_->bytes_read() : 0); }
  // Keys of snapshots, and commands.
  std::uint64_t keys_seen() const { return keys_seen_ + (snapshot_ ? snapshot_->keys_seen() : 0); }

  // At the end, before the node appends to the last file.
  Result<> settle();
  Restored take_restored();
  const persist::AofManifest& manifest() const { return manifest_; }

 private:
  static constexpr std::size_t kTogether = 64;  // so many commands are run

  AofLoader(Node& node, const DataLoader::Options& options, persist::AofFolder folder,
            persist::AofManifest manifest);

  Result<> on_command(std::span<const Bytes> words) override;
  void on_record(Bytes commands, const persist::AofPosition& end) override;
  Result<> on_time(std::int64_t) override { return {}; }

  Result<> run_commands();
  Result<> run_foreign_write(std::span<const Bytes> words);
  Result<> judge(std::span<const Bytes> words, const Result<>& applied);
  Result<> open_next();
  Result<> end_file();
  Result<> cut(const persist::AofVerdict& verdict);
  void adopt_snapshot();
  void on_past_as_site();
  const std::string& name() const { return files_[next_ - 1].name; }

  Node& node_;
  DataLoader::Options options_;
  persist::AofFolder folder_;
  persist::AofManifest manifest_;
  std::vector<persist::AofFile> files_;
  std::vector<std::uint64_t> sizes_;
  std::size_t next_ = 0;                  // the first that is not open yet
  std::unique_ptr<DataLoader> snapshot_;  // until the data are the node's
  std::unique_ptr<persist::AofFileReader> reader_;
  commands::Session session_;
  json_commands::Author author_ = json_commands::Author::unknown;  // of commands outside records
  // The first commands of these have been read, and not run yet.
  std::vector<std::vector<Bytes>> commands_ = std::vector<std::vector<Bytes>>(kTogether);
  std::size_t waiting_ = 0;
  std::uint64_t bytes_total_ = 0, bytes_done_ = 0, keys_seen_ = 0;
  Instant file_started_{};
  bool has_commands_ = false;        // the file that is open
  bool has_unplaced_write_ = false;  // since the last record
  std::uint64_t unsynced_from_ = 0;  // of the last one
  Restored restored_;
  std::optional<persist::AofPosition> loaded_to_;  // behind the snapshot or the last record
  log::Offset tail_end_;
  std::size_t tail_bytes_ = 0;
  std::uint16_t tail_database_ = 0;  // that is selected at tail_end_
};

}  // namespace banyan::node
