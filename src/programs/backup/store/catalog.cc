#include "programs/backup/store/catalog.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <charconv>

#include "base/take_until.h"
#include "programs/backup/store/breaks.h"
#include "programs/backup/store/times.h"

namespace banyan::backup {
namespace {

constexpr std::array kMarks{Mark::verified, Mark::damaged, Mark::expired};

// Returns the numbers in a name such as "folder/007-1-2.suffix", if there are exactly so many.
std::optional<std::vector<std::int64_t>> numbers_in(Bytes name, std::size_t count) {
  Bytes stem = name.substr(name.find('/') + 1);
  stem = take_until(stem, '.');
  std::vector<std::int64_t> numbers;
  while (!stem.empty()) {
    const Bytes digits = take_until(stem, '-');
    std::int64_t& number = numbers.emplace_back();
    const auto [end, error] = std::from_chars(digits.begin(), digits.end(), number);
    if (error != std::errc() || end != digits.end()) return std::nullopt;
  }
  if (numbers.size() != count) return std::nullopt;
  return numbers;
}

std::string in_folder(Bytes folder, Bytes name) {
  take_until(name, '/');
  return fmt::format("{}/{}", folder, name);
}

UnixMs id_in(Bytes name) {
  const auto numbers = numbers_in(name, 1);
  return numbers ? numbers->front() : 0;
}

std::unexpected<Error> missing_segments(std::uint64_t first, std::uint64_t last) {
  if (first == last) return missing(fmt::format("log/{:012}-*", first));
  return fail(Errc::no_such_key,
              fmt::format("log/{:012}-* to log/{:012}-* are missing", first, last));
}

void add_descriptions(const std::vector<StoredObject>& objects, Catalog& catalog) {
  for (const StoredObject& object : objects) {
    const UnixMs id = id_in(object.name);
    if (object.name == description_name(id)) catalog.unread.insert(id);
    for (const Mark mark : kMarks) {
      if (object.name != mark_name(id, mark)) continue;
      catalog.marks[id] = std::max(catalog.marks[id], mark);
      catalog.mark_objects.insert(object.name);
    }
  }
  std::erase_if(catalog.unread, [&](UnixMs id) { return catalog.mark_of(id) == Mark::expired; });
}

// The order is the reverse of that in which a writer stores things. So what is listed first cannot
// refer to something that is stored too late to be seen.
Result<Catalog> read_names(Destination& destination) {
  Catalog catalog;
  TRY(catalog.writer, read_last_writer(destination));
  TRY(const std::vector<StoredObject> descriptions, destination.list("backups"));
  add_descriptions(descriptions, catalog);
  TRY(const std::vector<StoredObject> segments, destination.list("log"));
  catalog.add_segments(segments);
  TRY(const std::vector<StoredObject> bases, destination.list("bases"));
  for (const StoredObject& object : bases) catalog.base_sizes[object.name] = object.size;
  TRY(const std::vector<StoredObject> marks, destination.list("damaged"));
  for (const StoredObject& mark : marks)
    catalog.damaged_segments.insert(in_folder("log", mark.name));
  return catalog;
}

Result<Backup> read_description(Destination& destination, UnixMs id) {
  const std::string name = description_name(id);
  TRY(const std::string text, read_small(destination, name));
  Result<Backup> backup = parse_backup(text);
  if (!backup) return in_object(name, backup.error());
  if (backup->id != id) return damaged(name, "it describes another backup");
  return backup;
}

Result<> read_descriptions(Destination& destination, const std::set<UnixMs>& ids,
                           Catalog& catalog) {
  for (const UnixMs id : ids) {
    if (catalog.unread.erase(id) == 0) continue;
    Result<Backup> backup = read_description(destination, id);
    if (backup) {
      catalog.backups.push_back(*std::move(backup));
      continue;
    }
    if (is_outage(backup.error())) return std::unexpected(backup.error());
    if (backup.error().code() == Errc::no_such_key) continue;  // retention has removed it
    catalog.unreadable.emplace(id, backup.error());
  }
  std::ranges::sort(catalog.backups, {}, &Backup::segment);
  return {};
}

Result<Segment> unpack_segment(const SegmentEntry& entry, const Keyring& keys, Bytes packed) {
  const std::string& name = entry.object.name;
  TRY(const std::string bytes, unpack(name, keys, packed));
  Result<Segment> segment = parse_segment(bytes);
  if (!segment) return in_object(name, segment.error());
  if (!name.starts_with(segment_name(*segment, entry.writer, {})))
    return damaged(name, "it has the content of another segment");
  return segment;
}

// Returns the larger segment that has replaced `gone`, if there is one.
Result<std::optional<SegmentEntry>> find_merged(Destination& destination,
                                                const SegmentEntry& gone) {
  TRY(const std::vector<StoredObject> objects, destination.list("log"));
  Catalog catalog;
  catalog.add_segments(objects);
  const auto found = catalog.find_segments(gone.number, gone.last);
  if (!found || found->front().last - found->front().number <= gone.last - gone.number)
    return std::nullopt;
  return found->front();
}

}  // namespace

// ---- Names.

std::string mark_name(UnixMs backup, Mark mark) {
  constexpr std::array kSuffixes{"", "verified", "damaged", "expired"};
  return fmt::format("backups/{}.{}", backup, kSuffixes.at(std::to_underlying(mark)));
}

std::string description_name(UnixMs backup) { return fmt::format("backups/{}.json", backup); }

std::string segment_name(const Segment& segment, std::uint64_t writer, const Keyring& keys) {
  const TimeRange serves = segment.serves();
  return fmt::format("log/{:012}-{}-{}-{}-{}-{}{}", segment.number, segment.last, writer,
                     segment.points.empty() ? 0 : segment.backup, serves.from, serves.to,
                     packed_suffix(keys));
}

std::string base_name(UnixMs time, BaseNumber number, const Keyring& keys) {
  return fmt::format("bases/{}-{}-{}.rdb{}", compact_time_text(time), number.first, number.second,
                     packed_suffix(keys));
}

std::optional<BaseNumber> number_of_base(Bytes name) {
  const bool is_base = name.ends_with(".rdb.zst") || name.ends_with(".rdb.zst.age");
  if (!take_until(name, '-').ends_with('Z') || !is_base) return std::nullopt;
  const auto numbers = numbers_in(name, 2);
  if (!numbers) return std::nullopt;
  return BaseNumber(numbers->at(0), numbers->at(1));
}

// ---- Questions.

void Catalog::add_segments(const std::vector<StoredObject>& objects) {
  std::vector<SegmentEntry> all;
  std::map<std::uint64_t, std::uint64_t> beginnings;  // the lowest number of each writer
  for (const StoredObject& object : objects) {
    const auto found = numbers_in(object.name, 6);
    if (!found || !(object.name.ends_with(".zst") || object.name.ends_with(".zst.age"))) continue;
    const auto count = [&](std::size_t i) { return static_cast<std::uint64_t>(found->at(i)); };
    if (count(0) > count(1)) continue;
    all.push_back(
        {count(0), count(1), count(2), found->at(3), {found->at(4), found->at(5)}, object});
    std::uint64_t& beginning = beginnings.try_emplace(count(2), count(0)).first->second;
    beginning = std::min(beginning, count(0));
  }
  // From here on, each number is the lowest one of that writer and of all later ones.
  std::uint64_t lowest = UINT64_MAX;
  for (auto each = beginnings.rbegin(); each != beginnings.rend(); ++each)
    lowest = each->second = std::min(lowest, each->second);
  std::ranges::sort(all, [](const SegmentEntry& a, const SegmentEntry& b) {
    return std::pair(a.number, b.last) < std::pair(b.number, a.last);
  });
  for (SegmentEntry& entry : all) {
    const auto successor = beginnings.upper_bound(entry.writer);
    const bool counts = (segments.empty() || entry.number > segments.back().last) &&
                        (successor == beginnings.end() || entry.last < successor->second);
    (counts ? segments : ignored).push_back(std::move(entry));
  }
}

Result<const Backup*> Catalog::find_backup(UnixMs id) const {
  if (const auto found = std::ranges::find(backups, id, &Backup::id); found != backups.end())
    return &*found;
  if (unreadable.contains(id)) return std::unexpected(unreadable.at(id));
  return missing(description_name(id));
}

std::uint64_t Catalog::last_segment() const {
  return std::max({segments.empty() ? 0 : segments.back().last,
                   backups.empty() ? 0 : backups.back().segment,
                   writer ? writer->last_segment : 0});
}

bool Catalog::is_described(UnixMs id) const {
  return unread.contains(id) || unreadable.contains(id) ||
         std::ranges::count(backups, id, &Backup::id) > 0;
}

bool Catalog::is_unfinished(const SegmentEntry& segment) const {
  if (segment.backup == 0 || !writer) return false;
  const bool is_recent = writer->unreadable ? segment.last == segments.back().last
                                            : segment.number > writer->last_segment;
  return is_recent && !is_described(segment.backup);
}

// A segment that was abandoned, or that belongs to a removed backup, is never chosen.
static bool may_be_chosen(const Catalog& catalog, const SegmentEntry& entry) {
  return entry.backup != 0 && !catalog.is_unfinished(entry) &&
         catalog.mark_of(entry.backup) != Mark::expired;
}

const SegmentEntry* Catalog::find_serving(std::optional<UnixMs> time) const {
  for (auto entry = segments.rbegin(); entry != segments.rend(); ++entry)
    if (may_be_chosen(*this, *entry) &&
        (!time || (*time >= entry->serves.from && *time <= entry->serves.to)))
      return &*entry;
  return nullptr;
}

Result<std::span<const SegmentEntry>> Catalog::find_segments(std::uint64_t first,
                                                             std::uint64_t last) const {
  const auto begin = std::ranges::lower_bound(segments, first, {}, &SegmentEntry::last);
  auto end = begin;
  for (; first <= last; first = end++->last + 1) {
    if (end == segments.end()) return missing_segments(first, last);
    if (end->number > first) return missing_segments(first, std::min(end->number - 1, last));
  }
  return std::span(begin, end);
}

Result<> Catalog::check_objects(const Backup& backup) const {
  for (const Base& base : backup.bases) {
    const auto found = base_sizes.find(base.object);
    if (found == base_sizes.end()) return missing(base.object);
    if (found->second != base.bytes)
      return damaged(base.object,
                     fmt::format("it has {} bytes instead of {}", found->second, base.bytes));
  }
  TRY_DO(find_segments(backup.first_segment(), backup.segment));
  return {};
}

Result<> Catalog::check_segment(const SegmentEntry& entry) const {
  if (entry.object.size == 0) return damaged(entry.object.name, "it is empty");
  if (!damaged_segments.contains(entry.object.name)) return {};
  return damaged(entry.object.name, "it has failed its verification");
}

Result<> Catalog::check_continuable(const Backup& backup) const {
  TRY_DO(find_backup(backup.id));
  if (mark_of(backup.id) == Mark::damaged)
    return fail(Errc::corrupt, fmt::format("the backup of {} is damaged", time_text(backup.id)));
  TRY_DO(check_objects(backup));
  TRY(const std::span<const SegmentEntry> log,
      find_segments(backup.first_segment(), last_segment()));
  for (const SegmentEntry& entry : log) TRY_DO(check_segment(entry));
  return {};
}

std::vector<std::string> Catalog::problems() const {
  std::set<std::string> all;
  for (const auto& [id, error] : unreadable) all.insert(error.describe());
  std::uint64_t next = last_segment() + 1, first_point = 0;
  for (const Backup& backup : backups) {
    if (const Result<> checked = check_objects(backup); !checked)
      all.insert(checked.error().describe());
    next = std::min(next, backup.first_segment());
    if (first_point == 0) first_point = backup.segment;
  }
  const std::uint64_t first_needed = next;
  for (const SegmentEntry& entry : segments) {
    // Retention leaves the points of a removed backup in the segments that a later one needs.
    const bool is_left_over = mark_of(entry.backup) == Mark::expired ||
                              (entry.last >= first_needed && entry.number < first_point);
    if (entry.backup != 0 && !is_left_over && !is_unfinished(entry))
      if (const auto backup = find_backup(entry.backup); !backup)
        all.insert(backup.error().describe());
    if (const Result<> checked = check_segment(entry); !checked && entry.last >= first_needed)
      all.insert(checked.error().describe());
    if (entry.number > next)
      all.insert(missing_segments(next, entry.number - 1).error().describe());
    next = std::max(next, entry.last + 1);
  }
  if (next <= last_segment()) all.insert(missing_segments(next, last_segment()).error().describe());
  return {all.begin(), all.end()};
}

std::vector<TimeRange> Catalog::ranges() const {
  std::map<UnixMs, std::uint64_t> first_segments;  // of the backups that are whole
  for (const Backup& backup : backups)
    if (mark_of(backup.id) != Mark::damaged && check_objects(backup))
      first_segments[backup.id] = backup.first_segment();
  std::vector<TimeRange> all;
  std::uint64_t unbroken_from = 0, previous = 0;
  for (const SegmentEntry& entry : segments) {
    const bool is_whole = check_segment(entry).has_value();
    if (is_whole && std::exchange(previous, entry.last) + 1 != entry.number)
      unbroken_from = entry.number;
    if (entry.serves.to == 0) continue;
    const auto needed = first_segments.find(entry.backup);
    if (!is_whole || needed == first_segments.end() || needed->second < unbroken_from) {
      // Where two segments serve a time, a restore takes the later one, even if it is unusable.
      if (may_be_chosen(*this, entry) && !all.empty() && entry.serves.from > all.back().from)
        all.back().to = std::min(all.back().to, entry.serves.from - 1);
      continue;
    }
    if (!all.empty() && entry.serves.from >= all.back().from && entry.serves.from <= all.back().to)
      all.back().to = std::max(all.back().to, entry.serves.to);
    else
      all.push_back(entry.serves);
  }
  return all;
}

// A point serves a second after it, in which the next backup may have begun.
std::optional<UnixMs> last_time_before(const Break& open, const Catalog& catalog) {
  std::optional<UnixMs> found;
  TimeRange served;
  for (const SegmentEntry& entry : catalog.segments) {
    if (!catalog.is_described(entry.backup)) continue;
    if (entry.serves.to != 0) served = entry.serves;
    if (entry.backup == open.backup_before && served.to != 0)
      found =
          open.backup_after > served.from ? std::min(served.to, open.backup_after - 1) : served.to;
  }
  return found;
}

// ---- Reading and writing.

Result<Catalog> read_catalog(Destination& destination) {
  TRY(Catalog catalog, read_names(destination));
  TRY_DO(read_descriptions(destination, std::set(catalog.unread), catalog));
  // A writer that recorded no IDs recorded no breaks either, but an empty snapshot shows one.
  for (std::size_t i = 1; i < catalog.backups.size(); ++i)
    if (Backup& backup = catalog.backups[i];
        backup.bases.front().replication_id.empty() && backup.sum_of(&Base::keys) == 0)
      backup.open_break = find_break({catalog.backups[i - 1]}, {backup});
  return catalog;
}

Result<Catalog> read_catalog_of_backup(Destination& destination, UnixMs id) {
  TRY(Catalog catalog, read_names(destination));
  TRY_DO(read_descriptions(destination, {id}, catalog));
  return catalog;
}

// A backup whose segments are all missing may be the latest one.
Result<Catalog> read_catalog_for_time(Destination& destination, std::optional<UnixMs> time) {
  TRY(Catalog catalog, read_names(destination));
  std::set<UnixMs> needed = time ? std::set<UnixMs>() : catalog.unread;
  for (const SegmentEntry& entry : catalog.segments) needed.erase(entry.backup);
  if (const SegmentEntry* const entry = catalog.find_serving(time)) needed.insert(entry->backup);
  TRY_DO(read_descriptions(destination, needed, catalog));
  return catalog;
}

// The mark `damaged` prevails, so only a repaired backup needs the right to delete.
Result<> set_mark(Destination& destination, const Catalog& catalog, UnixMs backup, Mark mark) {
  if (!catalog.mark_objects.contains(mark_name(backup, mark)))
    TRY_DO(destination.put(mark_name(backup, mark), "\n"));
  const std::string earlier = mark_name(backup, Mark::damaged);
  if (mark == Mark::verified && catalog.mark_objects.contains(earlier))
    return destination.remove(earlier);
  return {};
}

Result<> set_segment_mark(Destination& destination, Bytes name, bool is_damaged) {
  const std::string mark = in_folder("damaged", name);
  return is_damaged ? destination.put(mark, "\n") : destination.remove(mark);
}

Result<> read_segments(Destination& destination, const Keyring& keys,
                       std::span<const SegmentEntry> entries, const OnSegment& on_segment) {
  std::vector<StoredObject> objects;
  for (const SegmentEntry& entry : entries) objects.push_back(entry.object);
  // An object that cannot be read ends read_objects(), which then resumes after that object.
  for (std::size_t done = 0; done < entries.size();) {
    std::string packed;
    Result<> taken;
    const Result<> read = read_objects(
        destination, std::span(objects).subspan(done), [&](std::size_t, Bytes piece, bool is_last) {
          packed += piece;
          if (!is_last) return Result<>();
          const SegmentEntry& entry = entries[done++];
          return taken = on_segment(entry, unpack_segment(entry, keys, std::exchange(packed, {})));
        });
    TRY_DO(taken);
    if (read) break;
    const SegmentEntry& failed = entries[done++];
    std::optional<SegmentEntry> merged;
    if (read.error().code() == Errc::no_such_key) {
      TRY(merged, find_merged(destination, failed));
    }
    if (!merged) {
      TRY_DO(on_segment(failed, std::unexpected(read.error())));
      continue;
    }
    TRY_DO(on_segment(*merged, read_segment(destination, keys, *merged)));
    while (done < entries.size() && entries[done].last <= merged->last) ++done;
  }
  return {};
}

Result<Segment> read_segment(Destination& destination, const Keyring& keys,
                             const SegmentEntry& entry) {
  Result<Segment> found;
  TRY_DO(read_segments(destination, keys, {&entry, 1},
                       [&](const SegmentEntry&, Result<Segment> segment) {
                         found = std::move(segment);
                         return Result<>();
                       }));
  return found;
}

}  // namespace banyan::backup
