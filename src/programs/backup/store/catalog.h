// Catalog: what a destination holds, as far as the names of its objects and the descriptions of its
// backups tell. Nothing is decrypted for it.
//
//   writers/NUMBER                     the record of the present or the last writer
//   bases/TIME-WRITER-SERIAL.rdb.zst   a base
//   log/FIRST-LAST-WRITER-BACKUP-FROM-TO.zst   a segment, whose points serve the times FROM to TO
//   backups/ID.json                    a description; a mark has the same name with another suffix
//   damaged/NAME                       the mark that the segment log/NAME was found damaged
//
// Invariants   Segments are stored in the order of their numbers. A description is stored after its
//              bases and the segment with its first point, and before the next segment. What a
//              writer stores after a later one has begun is ignored.
// Threads      None; a value. The functions that take a Destination block.
#pragma once

#include <map>
#include <set>

#include "programs/backup/store/destination.h"
#include "programs/backup/store/formats.h"
#include "programs/backup/store/packing.h"

namespace banyan::backup {

struct SegmentEntry {
  std::uint64_t number = 0, last = 0, writer = 0;
  UnixMs backup = 0;   // zero if it has no points
  TimeRange serves{};  // zero if none of them is exact
  StoredObject object{};
};

struct WriterRecord {
  std::uint64_t number = 0;
  std::string host{}, process{};  // for people, and for other processes on the same machine
  std::uint64_t beats = 0;
  // The last one that is stored, with the description that it needs.
  std::uint64_t last_segment = 0;
  bool has_ended = false;
  bool operator==(const WriterRecord&) const = default;
};

// An expired backup is one that retention has begun to remove. It counts as gone.
enum class Mark : std::uint8_t { none, verified, damaged, expired };

struct Catalog {
  std::optional<WriterRecord> writer{};
  std::vector<Backup> backups{};  // the oldest first
  std::map<UnixMs, Mark> marks{};
  std::map<UnixMs, Error> unreadable{};  // descriptions
  std::map<std::string, std::uint64_t> base_sizes{};
  std::vector<SegmentEntry> segments{};      // in the order of their numbers
  std::vector<SegmentEntry> ignored{};       // merged segments, and those of a replaced writer
  std::set<std::string> damaged_segments{};  // as the last verification has found

  void add_segments(const std::vector<StoredObject>& objects);
  Result<const Backup*> find_backup(UnixMs id) const;
  Mark mark_of(UnixMs id) const { return marks.contains(id) ? marks.at(id) : Mark::none; }
  // The number of the last segment that must exist.
  std::uint64_t last_segment() const;
  // Whether the segment's writer may not have stored the description that the segment needs.
  bool is_unfinished(const SegmentEntry& segment) const;
  // Fails if one of these segments is missing.
  Result<std::span<const SegmentEntry>> find_segments(std::uint64_t first,
                                                      std::uint64_t last) const;
  // Fails if an object that the backup needs is missing or has a wrong size.
  Result<> check_objects(const Backup& backup) const;
  // Fails unless the backup and all of the log after it are intact, as far as is known.
  Result<> check_continuable(const Backup& backup) const;
  Result<> check_segment(const SegmentEntry& entry) const;
  // The objects that are missing or cannot be read, whichever backup needs them.
  std::vector<std::string> problems() const;
  // The times that can be restored.
  std::vector<TimeRange> ranges() const;
};

Result<Catalog> read_catalog(Destination& destination);
Result<std::optional<WriterRecord>> read_last_writer(Destination& destination);
Result<> set_mark(Destination& destination, UnixMs backup, Mark mark);
Result<> set_segment_mark(Destination& destination, Bytes name, bool is_damaged);

std::string writer_name(std::uint64_t number);
std::string to_bytes(const WriterRecord& record);
std::string description_name(UnixMs backup);
std::string segment_name(const Segment& segment, std::uint64_t writer, const Identities& keys);
// Bases are numbered by their writer, and within that in the order in which they begin.
using BaseNumber = std::pair<std::uint64_t, std::uint64_t>;
std::string base_name(UnixMs time, BaseNumber number, const Identities& keys);
std::optional<BaseNumber> number_of_base(Bytes name);

// Reads and checks the segments, and passes them on in order. If the writer has merged one
// meanwhile, the merged one is passed on instead, which may begin earlier and end later.
using OnSegment = std::function<Result<>(const SegmentEntry& entry, Result<Segment> segment)>;
Result<> read_segments(Destination& destination, const Identities& keys,
                       std::span<const SegmentEntry> entries, const OnSegment& on_segment);
Result<Segment> read_segment(Destination& destination, const Identities& keys,
                             const SegmentEntry& entry);

}  // namespace banyan::backup
