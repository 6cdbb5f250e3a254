// VoterFiles: the files in `dir` that make this node a voter (protocols/quorum_mode/voter_file.h).
//
// Vocabulary   voter.conf has the last promise, and records whether the data on this disk are
//              *complete*, which means that they contain every write that this node has ever
//              confirmed. voter-group.conf has the Seat. voter.mark has a rank that the append-only
//              file has reached. If the data have a lower rank at the start, they have been
//              replaced by older ones.
// Invariants   The mark is never ahead of the synced data. It is not synced itself, so it may be
//              too low after a loss of power. The only consequence is that a replacement of the
//              data may go unnoticed.
// Threads      The main worker's. The files are written on a thread of their own, so that an
//              election waits for no snapshot and no CONFIG REWRITE.
// Failure      store() retries until it succeeds, and logs each failure.
#pragma once

#include <memory>

#include "node/storage/disk_thread.h"
#include "protocols/quorum_mode/voter_file.h"

namespace banyan::node {

class VoterFiles {
 public:
  static constexpr char kSeatFile[] = "voter-group.conf";
  struct Content {
    quorum_mode::VoterFile voter{};
    quorum_mode::Seat seat{};
    friend bool operator==(const Content&, const Content&) = default;
  };

  explicit VoterFiles(Node& node) : node_(node) {}

  // Blocks on the disk.
  Result<> load();
  const Content& stored() const { return stored_; }
  quorum_mode::Rank mark() const { return mark_; }

  // Writes the files that differ. `done` runs later. Requires: !is_storing().
  void store(Content content, Task done);
  bool is_storing() const { return storing_since_.has_value(); }
  // How long the present store has taken so far, or the last one, if that is longer.
  Duration store_time() const;

  // The data have this rank, and the append-only file has them up to the offset `synced`.
  void note_progress(quorum_mode::Rank rank, std::int64_t synced);
  // The data were replaced, so the offsets that were noted earlier no longer apply.
  void forget_progress() { coming_mark_.reset(); }

 private:
  void write(Content content, Task done);
  void write_mark(quorum_mode::Rank rank);

  Node& node_;
  DiskThread thread_{node_};
  Content stored_;
  std::optional<Instant> storing_since_;
  Duration last_store_time_{};
  quorum_mode::Rank mark_{};
  std::optional<quorum_mode::Rank> coming_mark_;  // becomes the mark when it is synced
  std::shared_ptr<std::unique_ptr<File>> mark_file_ = std::make_shared<std::unique_ptr<File>>();
  bool is_marking_ = false, has_mark_failed_ = false;
  Instant marked_at_{};
};

}  // namespace banyan::node
