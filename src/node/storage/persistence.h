// Persistence: loads the data when the node starts, from the append-only file or the RDB file, and
// saves them at the configured save points.
//
// Threads   The main worker's.
// Failure   If a file cannot be loaded, the node logs the reason and ends before it serves clients:
//           starting empty would overwrite the file. A failed save is tried again after a while.
#pragma once

#include <memory>

#include "data/persist/rdb_file.h"
#include "node/storage/aof_loader.h"
#include "node/storage/data_choice.h"
#include "node/storage/data_directory.h"
#include "node/storage/data_loader.h"
#include "node/storage/key_delay.h"

namespace banyan::node {

class Node;

class Persistence {
 public:
  explicit Persistence(Node& node);

  // Opens the files. After that, step() loads them in slices.
  Result<> start_loading();
  bool is_loading() const { return choice_ != nullptr; }
  bool step();  // true while it could go on at once
  // DEBUG RELOAD: loads everything at once, and replaces the present data.
  Result<> reload();
  // DEBUG LOADAOF: the same from the append-only file.
  Result<> reload_aof();

  DataDirectory& directory() { return directory_; }

  void tick();
  // The node has taken over data that its snapshot lacks, and must not wait for a save point.
  void on_new_data() { has_new_data_ = true; }

  struct LoadStats {
    Instant started{};
    std::uint64_t bytes_total = 0, bytes_read = 0;
    std::uint64_t keys_loaded = 0, keys_expired = 0;
  };
  LoadStats load_stats() const;

 private:
  DataLoader::Options loader_options() const;
  Result<> open(DataSource source);
  Result<bool> go_on();
  std::size_t slice_bytes() const;
  Result<bool> load_slice(persist::RdbFileReader& reader, const DataLoader& loader);
  Result<bool> load_aof_slice();
  Restored adopt_snapshot();
  void finish_loading();

  Node& node_;
  DataDirectory directory_;
  std::unique_ptr<DataChoice> choice_;  // until the data are loaded
  std::unique_ptr<AofLoader> aof_;
  std::unique_ptr<DataLoader> loader_;
  std::unique_ptr<persist::RdbFileReader> reader_;
  LoadStats stats_;
  KeyDelay delay_;
  bool has_new_data_ = false;  // which the RDB file lacks
};

}  // namespace banyan::node
