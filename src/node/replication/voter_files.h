// VoterFiles: the files in `dir` that make this node a voter (protocols/quorum_mode/voter_file.h).
//
// Vocabulary   voter.conf has the last promise, and whether the data on this disk are *complete*:
//              everything that this node has ever confirmed. voter-group.conf has the seat.
//              voter.mark has a rank that the append-only file has reached: data that are below it
//              at the start have been replaced by older ones.
// Invariants   The mark is never ahead of what is synced. It is not synced itself: after a power
//              cut it may be lower, which only makes it notice less.
// Threads      The main worker's. The files are written on a thread of their own, so that an
//              election waits for no snapshot and no CONFIG REWRITE.
// Failure      store() tries again until it succeeds, and logs why it does not.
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
  // The data were replaced: offsets that were noted mean nothing in the new ones.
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
  std::optional<quorum_mode::Rank> coming_mark_;  // when it is synced
  std::shared_ptr<std::unique_ptr<File>> mark_file_ = std::make_shared<std::unique_ptr<File>>();
  bool is_marking_ = false, has_mark_failed_ = false;
  Instant marked_at_{};
};

}  // namespace banyan::node
