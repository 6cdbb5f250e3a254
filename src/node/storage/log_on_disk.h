// LogOnDisk: the older part of the log, which has left memory for the spool. It serves the replicas
// that lag, and extends the backlog by `repl-backlog-disk-size`. A LogCursor reads both parts as
// one.
//
// Invariants   The parcels have no gaps, and end where the reader of the log stands. So every
//              offset from first() on is in a parcel or in memory. One copy serves all replicas.
// Threads      The main worker's; INFO reads alone on the node.
// Failure      A cursor reports a parcel that cannot be read, and the log then begins behind that
//              parcel. If the spool cannot write, no more of the log is moved.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <span>

#include "data/log/reader.h"
#include "node/storage/spool.h"

namespace banyan::node {

class LogOnDisk {
 public:
  LogOnDisk(log::Log& log, Spool& spool) : log_(log), spool_(spool) {}

  // The first offset that a cursor can be opened at.
  log::Offset first() const;
  std::int64_t bytes() const { return is_empty() ? 0 : reader_->position() - parts_.front().start; }
  // The log behind the last parcel, which stays in memory until it is not needed.
  std::int64_t lag_bytes() const { return reader_ == nullptr ? 0 : reader_->lag_bytes(); }
  bool is_empty() const { return parts_.empty() || reader_->is_cut_off(); }

  // Moves the log before `end` out of memory, as fast as the disk takes it.
  void take_until(log::Offset end);
  void drop_before(log::Offset needed);

 private:
  friend class LogCursor;
  struct Part {
    log::Offset start;
    ParcelPtr parcel;
  };
  bool holds(log::Offset at) const {
    return !is_empty() && parts_.front().start <= at && at < reader_->position();
  }

  log::Log& log_;
  Spool& spool_;
  std::deque<Part> parts_;
  std::unique_ptr<log::Reader> reader_;  // set from the first take_until() on
  std::uint64_t beginnings_ = 0;         // how often a reader was opened
};

// Works like log::Reader. The LogOnDisk must outlive it, and must keep what follows its position.
class LogCursor {
 public:
  // Returns null if neither memory nor the disk holds `from`.
  static std::unique_ptr<LogCursor> open(LogOnDisk& disk, log::Offset from);
  LogCursor(LogOnDisk& disk, log::Offset from) : disk_(disk), position_(from) {}

  Result<std::size_t> read(std::span<Bytes> pieces, std::size_t max_bytes);
  void advance(std::size_t bytes);
  // Releases the log's memory if the disk has the bytes at this position.
  void leave_memory();

  log::Offset position() const { return position_; }
  std::int64_t lag_bytes() const { return is_cut_off() ? 0 : disk_.log_.next() - position_; }
  std::int64_t lag_in_memory() const;
  bool is_cut_off() const;

 private:
  LogOnDisk& disk_;
  log::Offset position_;
  std::unique_ptr<log::Reader> reader_;  // null while the position is on disk
  std::uint64_t beginning_ = 0;          // of the disk, while the position is there
  Chunk chunk_;                          // the parcel that was read last
  log::Offset chunk_start_;
};

}  // namespace banyan::node
