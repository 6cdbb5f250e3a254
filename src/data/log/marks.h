// Marks: the starts of some entries of one block, with their database and time.
//
// Invariants   An entry gets a mark if it is the first in its block, or if its database or its
//              millisecond differs from that of the last mark. A mark therefore also describes the
//              entries up to the next mark, and most appends write nothing here that the other
//              workers' caches would have to fetch. Starts ascend, and each is below 2^16.
// Threads      The log's lock guards the marks.
#pragma once

#include <cstdint>
#include <vector>

#include "base/time.h"

namespace banyan::log {

inline constexpr std::uint16_t kNoDatabase = 0xffff;  // PING and the like: true in any database

struct EntryInfo {
  std::uint16_t database = kNoDatabase;
  UnixMs time = 0;
  friend bool operator==(const EntryInfo&, const EntryInfo&) = default;
};

class Marks {
 public:
  struct Mark {
    std::uint16_t start;
    std::uint16_t database;
    UnixMs time;
  };

  // Whether the last mark also describes an entry with `info`. Workers read the clock at different
  // moments, so a time that is slightly earlier counts as the same.
  bool covers(const EntryInfo& info) const {
    constexpr UnixMs kStepBackMin = 1000;
    if (marks_.empty()) return false;
    const Mark& last = marks_.back();
    return last.database == info.database && info.time <= last.time &&
           info.time > last.time - kStepBackMin;
  }
  // Returns the number of bytes by which the memory of the marks has grown.
  std::size_t add(std::uint16_t start, const EntryInfo& info);

  // These return null if there is no such mark.
  const Mark* at_or_after(std::size_t start) const;
  const Mark* at_or_before(std::size_t start) const;

  void clear() { marks_.clear(); }  // keeps its memory
  std::size_t memory_bytes() const { return marks_.capacity() * sizeof(Mark); }

 private:
  std::vector<Mark> marks_;
};

}  // namespace banyan::log
