// DirectoryTarget: writes the restored data as the snapshot of a data directory.
//
// Invariants   The file appears only when it is complete. It names no replication history, so a
//              server that starts from it begins a new one.
// Threads      None. The calls block.
#pragma once

#include "data/persist/rdb_encoder.h"
#include "programs/backup/restoring/extraction.h"

namespace banyan::backup {

class DirectoryTarget final : public Target {
 public:
  struct Options {
    std::string directory{};
    std::string file_name{};  // empty unless the user has named it
    bool replaces = false, is_dry = false;
  };

  DirectoryTarget(Env& env, Console& console, Options options);
  ~DirectoryTarget() override;
  DirectoryTarget(const DirectoryTarget&) = delete;
  DirectoryTarget& operator=(const DirectoryTarget&) = delete;

  // Fails if the directory has a snapshot or an append-only file, or if a server uses it. With
  // `replaces`, a snapshot is allowed.
  Result<> open();
  const std::string& path() const { return path_; }

  Result<> add_key(unsigned database, const store::Entry& entry, UnixMs expiry) override;
  Result<> add_function(const std::string& name, Bytes code) override;
  Result<> add_indexes(unsigned database, const search::Catalog& catalog) override;
  Result<> add_graph_field(Bytes name, Bytes value) override;
  Result<> finish() override;

 private:
  Result<> check_names();
  Result<> check_disk() const;
  Result<> write_chunk();
  Result<> raise_version();

  Env& env_;
  Files& files_;
  Console& console_;
  const Options options_;
  const std::string name_, path_, temporary_;
  std::uint64_t bytes_ = 0;
  unsigned highest_database_ = 0;
  std::unique_ptr<File> lock_, file_;
  std::string pending_, chunk_;
  persist::RdbEncoder encoder_;
  std::optional<unsigned> database_;
  int version_ = persist::kRdbVersionWritten;  // the version that the values need
};

}  // namespace banyan::backup
