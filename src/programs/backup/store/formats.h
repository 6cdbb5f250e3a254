// What a destination holds, as values and as bytes. docs/internals/backup-format.md
// describes it.
//
// Vocabulary   A *timeline* is one unbroken stream of the writes of a shard. It goes on through
//              failovers, and ends when the shard has to be copied anew. A *base* is a snapshot at
//              one offset of a timeline. A *segment* holds a *stretch* of each timeline, and some
//              points. A *point* says at which offsets the shards were at one time, and which slots
//              they had. A *backup* names the bases on which the points of later segments build.
// Threads      None; values and pure functions.
// Failure      Errc::corrupt, or Errc::err for the format of a later version.
#pragma once

#include <functional>
#include <optional>

#include "base/result.h"
#include "base/time.h"
#include "changes/progress.h"
#include "resp/series_settings.h"

namespace banyan::backup {

inline constexpr std::int64_t kFormatVersion = 1;
// A restore has every write that was acknowledged this long before its time.
inline constexpr std::int64_t kPrecisionMs = 1000;

struct TimeRange {
  UnixMs from = 0, to = 0;

  // Whether the two make one range together.
  bool is_continued_by(const TimeRange& next) const {
    return next.from >= from && next.from <= to && next.to >= to;
  }
  bool operator==(const TimeRange&) const = default;
};

struct Base {
  std::string object{}, shard{}, timeline{};
  std::string server{};  // the server that sent it
  UnixMs time = 0;
  std::int64_t offset = 0;
  std::uint64_t first_segment = 0;  // the writes after `offset` begin in this one, or later
  std::uint64_t keys = 0, functions = 0, bytes = 0;
  std::uint64_t checksum = 0;  // CRC-64 of the stored bytes
  // Those of the shard's primary at the first point of the backup. They may be empty.
  std::string replication_id{}, run_id{};
  resp::SeriesSettings series_settings{};  // likewise, if that primary runs Redis
  bool operator==(const Base&) const = default;
};

// A break in the history: the source has come back without many of its keys. See breaks.h.
struct Break {
  UnixMs backup_before = 0, backup_after = 0;
  std::uint64_t keys_before = 0, keys_after = 0;
  std::uint64_t keys_spared = 0;  // those of the shards that have kept their history
  bool operator==(const Break&) const = default;
};

struct Backup {
  UnixMs id = 0;  // the time of its first point
  std::string source{};
  std::uint32_t slots = 0;    // zero if the source is one group
  std::uint64_t segment = 0;  // the segment that has its first point
  std::vector<Base> bases{};
  std::optional<Break> open_break{};  // if the source had not recovered from it

  std::uint64_t sum_of(std::uint64_t Base::* figure) const;
  std::uint64_t first_segment() const;
  UnixMs oldest_base_time() const;
  bool operator==(const Backup&) const = default;
};

struct Point {
  struct Shard {
    UnixMs time = 0;  // it has all writes that it had acknowledged before this time
    std::int64_t offset = 0;
    // The keys that have left the `moving` slots of other shards are here by this offset.
    std::int64_t late_offset = 0;
    changes::SlotRuns slots{}, moving{};  // `moving` is a subset of `slots`
    std::optional<std::uint64_t> keys{};
    bool operator==(const Shard&) const = default;
  };

  UnixMs earliest = 0, latest = 0;  // the shards were at their offsets between these times
  std::vector<Shard> shards{};      // in the order of the bases of the backup

  // The point serves the times from `latest` to this one, which may be none.
  UnixMs serves_until() const { return earliest + kPrecisionMs; }
  bool is_exact() const { return latest <= serves_until(); }
  bool operator==(const Point&) const = default;
};

struct Stretch {
  std::string shard{}, timeline{};
  std::int64_t from = 0;
  changes::StreamPosition to{};
  changes::SlotRuns slots{};  // by which a later writer recognises the shard
  UnixMs time = 0;            // at which it ended
  std::string records{};
  bool operator==(const Stretch&) const = default;
};

struct Segment {
  std::uint64_t number = 0, last = 0;  // they differ if it replaces several segments
  UnixMs backup = 0;                   // zero before the first backup of a writer
  std::vector<Stretch> stretches{};
  std::vector<Point> points{};

  TimeRange serves() const;  // zero if none of its points is exact
  std::size_t record_bytes() const;
  bool operator==(const Segment&) const = default;
};

std::string to_bytes(const Backup& backup);
std::string to_bytes(const Segment& segment);
Result<Backup> parse_backup(Bytes bytes);
Result<Segment> parse_segment(Bytes bytes);

// A *record* is one command, with the offset after it or after its transaction.
void append_records(std::string& records, const changes::Change& change);
using OnRecord = std::function<Result<>(std::int64_t offset, const changes::Command& command)>;
Result<> read_records(Bytes records, const OnRecord& on_record);

}  // namespace banyan::backup
