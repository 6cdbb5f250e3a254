// RecentLines: the last lines that were written to a file, which are written again if the file is
// truncated. A rotation that copies a file and then truncates it loses what was written between the
// two steps, and the writer cannot know how much was copied.
//
// Invariants   After trim(), it is harmless for a consumer to read text() a second time. For that
//              reason, text() never has both the keys of a snapshot and later changes. The consumer
//              would apply the old values again, and then skip the changes because it has already
//              passed their offsets.
// Threads      One at a time.
// Failure      None.
#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include "base/bytes.h"
#include "base/time.h"

namespace banyan::relay {

class RecentLines {
 public:
  static constexpr Duration kAgeMax = 10s;
  static constexpr std::size_t kBytesMax = 16UL * 1024 * 1024;

  void add(Bytes lines, Instant now);
  // Forgets lines that are too old, exceed the size limit, or are unsafe to repeat. All lines must
  // already be in the file.
  void trim(Instant now);
  Bytes text() const { return Bytes(buffer_).substr(begin_ - buffer_begin_); }

 private:
  struct Piece {
    std::uint64_t end;
    Instant added;
  };

  // Positions count all bytes that were ever added.
  std::uint64_t end() const { return buffer_begin_ + buffer_.size(); }

  std::string buffer_;
  std::uint64_t buffer_begin_ = 0, begin_ = 0;
  std::uint64_t snapshot_end_ = 0;  // the position after the last line that ends a snapshot
  std::deque<Piece> pieces_;
};

}  // namespace banyan::relay
