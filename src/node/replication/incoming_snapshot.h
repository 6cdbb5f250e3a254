// IncomingSnapshot: the snapshot that a replica receives, from its first byte until its data are
// ready to replace the old ones.
//
// How it works The head of a snapshot says how much memory its data took. If they fit beside the
//              old data, they are loaded as they arrive. Otherwise the bytes go to the spool, and
//              each value is decoded only to check it. The spool then reads it all back. Only
//              after that does the owner free the old data, and load the snapshot from the spool.
// Threads      The main worker's.
// Failure      Any error ends the snapshot. Before begin_loading(), the old data are untouched.
#pragma once

#include <algorithm>
#include <deque>
#include <memory>
#include <string>

#include "node/storage/data_loader.h"
#include "node/storage/transit.h"

namespace banyan::node {

class IncomingSnapshot {
 public:
  // With `may_fit` false, the data are not loaded beside the old ones, whatever the head says.
  IncomingSnapshot(Node& node, const DataLoader::Options& options, bool may_fit);

  Result<> receive(Bytes bytes);
  // Whether no more should be received until the disk has caught up.
  bool awaits_disk() const;
  // Call this after the last byte until it returns true: the disk then holds the snapshot intact,
  // or is not needed.
  Result<bool> secure();
  // Whether receive() has failed because the data were larger than the head said.
  bool has_outgrown_room() const { return has_outgrown_room_; }
  // Call this after the last byte, and again when load_some() has returned true.
  Result<> finish();

  // Whether the data have only been checked, and remain to be loaded.
  bool is_spooled() const { return way_ == Way::spooled; }
  void begin_loading();
  Result<bool> load_some();  // returns true after the last bytes
  Instant loading_since() const { return loading_since_; }
  // About how much memory the old data take that are still there when the new ones replace them.
  std::int64_t replaced_bytes() const {
    return is_spooled() ? 0 : std::max<std::int64_t>(old_bytes_, 0);
  }
  std::uint64_t bytes() const { return bytes_; }
  std::uint64_t bytes_loaded() const { return bytes_loaded_; }

  DataLoader& loader() { return *loader_; }
  const DataLoader& loader() const { return *loader_; }

 private:
  enum class Way : std::uint8_t { undecided, beside, spooled };

  struct Verification {  // may outlive this
    std::size_t parcels = 0;
    bool is_running = false;
    Result<> outcome;
  };

  void begin_pass();
  bool choose_way(std::optional<std::int64_t> announced_bytes);
  Result<> check_disk() const;
  Result<> check_budget() const;
  Result<> check_room();

  Node& node_;
  Transit& transit_;
  const DataLoader::Options options_;
  const std::int64_t old_bytes_, program_bytes_;
  const bool may_fit_;
  Way way_ = Way::undecided;
  std::unique_ptr<DataLoader> loader_;
  std::unique_ptr<persist::RdbLoader> parser_;
  std::deque<ParcelPtr> parcels_;
  std::string open_;  // follows the parcels
  std::uint64_t bytes_ = 0, bytes_loaded_ = 0;
  const std::shared_ptr<Verification> verified_ = std::make_shared<Verification>();
  bool has_outgrown_room_ = false;
  Instant loading_since_{};
};

}  // namespace banyan::node
