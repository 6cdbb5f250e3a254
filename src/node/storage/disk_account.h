// DiskAccount: the room on the disk of `dir`, and who may have it. The next snapshot or rewrite
// comes first, then the transfers that are under way, and the backlog gets the rest.
//
// Vocabulary   The *room* is what is free on the disk, plus what this server's files take. A *file*
//              is a snapshot or the base of an append-only file. The *sample* is the last file that
//              was written or loaded, with the memory that its data took.
// How it works While something depends on it, the free space is measured in the background. The
//              size of the next file is estimated from the sample and from the data in memory. Data
//              that were added since count in full. A file that outgrows the estimate disproves the
//              sample.
// Threads      The main worker's; INFO reads alone on the node.
// Failure      If the disk cannot be measured, the last figures stay.
#pragma once

#include <optional>

#include "node/storage/spool.h"

namespace banyan::node {

class DiskAccount {
 public:
  DiskAccount(Node& node, Spool& spool) : node_(node), spool_(spool) {}

  // Measures `dir` if it is another one. That blocks on the disk.
  void on_settings();
  struct Facts {
    std::int64_t data_bytes = 0;             // in memory
    std::optional<std::int64_t> file_bytes;  // so far, if a file is being written
    std::optional<std::int64_t> aof_bytes;   // if the append-only file is in use
  };
  void tick(const Facts& facts);
  void on_loaded(std::int64_t data_bytes, bool is_from_aof);
  // `bytes` is how far the file got.
  void on_file_over(bool is_complete, std::int64_t bytes, bool replaces_snapshot);

  // Both are 0 if `dir` is not on a usable disk.
  std::int64_t size() const { return size_; }
  std::int64_t room() const { return room_; }
  // By how much the next file is expected to be smaller than the data in memory.
  std::int64_t saving() const;
  // What the spool may take without being in the way of the next file.
  std::int64_t room_for_spool() const;
  // The bytes that a file lacks which is being written, or has failed; otherwise 0.
  std::int64_t shortfall() const;
  // Whether the last file has failed, and the next would not fit even without the spool.
  bool is_too_small() const;

 private:
  // What this server has on the disk.
  struct Own {
    std::int64_t spool = 0, unfinished_file = 0, finished_files = 0;
  };

  struct Sample {
    std::int64_t file_bytes = 0, data_bytes = 0;
    bool is_new = false;  // no tick has seen it yet
  };

  Own own() const;
  void follow_data();
  void check_sample(std::int64_t written_bytes);
  void note(DiskSpace space, const Own& own);
  std::int64_t likely_file_bytes() const;

  Node& node_;
  Spool& spool_;
  Facts facts_;  // of the last tick
  std::string directory_;
  std::int64_t size_ = 0, room_ = 0;
  std::int64_t available_ = 0;  // for the spool and the next file together
  std::int64_t snapshot_bytes_ = 0, aof_bytes_ = 0;
  Sample sample_;
  std::int64_t data_before_file_ = 0;  // at the last tick at which no file was being written
  std::uint64_t changes_ = 0;          // of `dir` and its files, which outdate a measurement
  bool has_tried_ = false, has_failed_ = false, is_measuring_ = false;
  Instant next_measurement_{};
};

}  // namespace banyan::node
