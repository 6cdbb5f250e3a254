// Segments: the scratch files of a node (data/store/cold_segment.h), and their share of the disk.
//
// Vocabulary   The *share* is `data-disk-size`. The *capacity* is the part of it that live records
//              may take; the rest is for dead records and for compaction. Records are appended to
//              the *open* segment, which is the last.
// Invariants   Spilling leaves a sixteenth of the share, which is more than one round of compaction
//              needs. Compaction itself is never refused, because nothing else could get the
//              segments below a share that has been lowered. Buffers are written in order.
// Threads      Any. A thread of the Env writes, unless a caller helps with write_next().
// Failure      After a failed write, trouble() says why, and nothing is spilled until a write has
//              succeeded. Compaction then fills the buffers up to a tenth of the memory limit,
//              because only that can return room to a full volume.
#pragma once

#include <optional>
#include <vector>

#include "base/env.h"
#include "data/persist/owned_entry.h"
#include "data/store/cold_segment.h"
#include "node/disk/share.h"

namespace banyan::node {

class Segments : public std::enable_shared_from_this<Segments> {
 public:
  explicit Segments(Env& env) : env_(env) {}

  // The buffers get a small part of `memory_limit`.
  void set_limits(std::int64_t share, std::int64_t memory_limit);
  const store::ColdTotals& totals() const { return *totals_; }
  std::int64_t share() const { return share_; }
  // This is negative if the live records exceed the capacity.
  std::int64_t room() const { return capacity_of_disk(share_) - totals_->live_bytes; }
  std::int64_t file_bytes() const { return file_bytes_; }
  std::string trouble() const;
  bool has_trouble() const { return has_trouble_; }

  // Returns false if spill() would refuse a value.
  bool has_room() const;
  // Returns true while the buffers are full. A caller that can wait appends nothing then.
  bool is_behind() const { return totals_->buffer_bytes >= buffers_max_; }
  // Appends the record of a value for which commands::may_go_cold() holds, and returns its stub.
  // It returns null if there is no room.
  persist::OwnedEntry spill(const store::Entry& entry);
  // Appends the record of a stub again, and returns the new stub, or null if it has no room.
  persist::OwnedEntry rewrite(const store::Entry& stub, Bytes record);

  // Writes one buffer, and blocks. Returns false if there was none, or the write has failed.
  bool write_next();
  // Writes everything, and blocks.
  void flush();
  // Call this once a second. It also repeats a write that has failed. A value in a buffer would
  // never be promoted, because reading it is no miss.
  void write_if_idle();

  // Closes the segments that nothing needs any more.
  void release_unused();
  // Returns the numbers of the segments that are worth compacting now, in ascending order.
  std::vector<std::uint32_t> choose_victims() const;

 private:
  persist::OwnedEntry append(const store::Entry& entry, Bytes record);
  std::int64_t segment_bytes() const;
  std::optional<store::ColdPin> first_unwritten() const;
  void close_buffer();
  void start_writer();

  Env& env_;
  const std::shared_ptr<store::ColdTotals> totals_ = std::make_shared<store::ColdTotals>();
  std::atomic<std::int64_t> share_ = 0, file_bytes_ = 0;
  std::atomic<std::int64_t> buffer_bytes_ = 0, buffers_max_ = 0;  // of one buffer, and of all
  std::atomic<std::int64_t> buffers_in_trouble_max_ = 0;
  std::atomic<bool> has_trouble_ = false, has_had_trouble_ = false, has_writer_ = false;
  std::mutex writing_;        // is held during a write
  mutable std::mutex mutex_;  // guards the following members
  std::vector<store::ColdPin> segments_;
  std::uint32_t segments_made_ = 0;
  bool has_appended_ = false;  // since write_if_idle()
  std::string trouble_;
};

}  // namespace banyan::node
