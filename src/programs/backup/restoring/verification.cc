#include "programs/backup/restoring/verification.h"

#include <fmt/core.h>

#include "programs/backup/restoring/base_reading.h"
#include "programs/backup/restoring/extraction.h"
#include "programs/backup/restoring/replay.h"
#include "resp/value.h"

namespace banyan::backup {
namespace {

class Verification {
 public:
  Verification(const Repository& repository, const Catalog& catalog)
      : repository_(repository), catalog_(catalog) {}

  Result<Verdict> run(std::span<const Backup> backups, std::span<const SegmentEntry> segments);

 private:
  Result<bool> is_intact(const Result<>& read);
  Result<> read_base(const Base& base, Progress& progress);
  Result<> check_segment(const SegmentEntry& entry, const Segment& segment);
  void note_foreign(std::string what) {
    constexpr std::size_t kNamedMax = 20;
    if (verdict_.foreign.size() < kNamedMax) verdict_.foreign.insert(std::move(what));
  }

  const Repository& repository_;
  const Catalog& catalog_;
  Verdict verdict_;
  std::map<std::string, std::int64_t> reached_;  // by timeline, since the last unreadable segment
  std::uint64_t last_read_ = 0;
};

Result<bool> Verification::is_intact(const Result<>& read) {
  if (read) return true;
  if (!is_damage(read.error())) return std::unexpected(read.error());
  verdict_.damage.insert(read.error().describe());
  return false;
}

Result<> Verification::read_base(const Base& base, Progress& progress) {
  return load_base(repository_, base, progress,
                   {.on_key = [](std::uint64_t, persist::OwnedEntry) { return Result<>(); },
                    .on_function = [](Bytes) { return Result<>(); },
                    .on_foreign_key =
                        [this](std::uint64_t, Bytes, const std::string& type) {
                          note_foreign("keys of the type " + type);
                          return Result<>();
                        }});
}

Result<> Verification::check_segment(const SegmentEntry& entry, const Segment& segment) {
  if (std::exchange(last_read_, entry.last) + 1 != entry.number) reached_.clear();
  for (const Stretch& stretch : segment.stretches) {
    const auto reached = reached_.try_emplace(stretch.timeline, stretch.from).first;
    if (std::exchange(reached->second, stretch.to.at.offset) != stretch.from)
      return damaged(entry.object.name, "it does not continue the segment before it");
    const Result<> read =
        read_records(stretch.records, [this](std::int64_t, const changes::Command& command) {
          if (!Replay::knows(command.words))
            note_foreign("the command " + resp::quoted(upper(command.words[0])));
          return Result<>();
        });
    if (!read) return damaged(entry.object.name, read.error().text());
  }
  return {};
}

Result<Verdict> Verification::run(std::span<const Backup> backups,
                                  std::span<const SegmentEntry> segments) {
  std::map<std::string, const Base*> bases;
  std::uint64_t bytes = 0;
  for (const Backup& backup : backups) {
    TRY(const bool is_whole, is_intact(catalog_.check_objects(backup)));
    verdict_.marks[backup.id] = is_whole ? Mark::verified : Mark::damaged;
    for (const Base& base : backup.bases)
      if (is_whole && bases.emplace(base.object, &base).second) bytes += base.bytes;
  }
  for (const SegmentEntry& entry : segments) bytes += entry.object.size;
  Progress progress(repository_.console, "verifying", bytes);
  for (const auto& [name, base] : bases) {
    TRY(const bool is_good, is_intact(read_base(*base, progress)));
    for (const Backup& backup : backups)
      if (!is_good && std::ranges::count(backup.bases, name, &Base::object) > 0)
        verdict_.marks[backup.id] = Mark::damaged;
  }
  const auto take = [&](const SegmentEntry& entry, const Result<Segment>& segment) -> Result<> {
    TRY(const bool is_good,
        is_intact(segment ? check_segment(entry, *segment) : std::unexpected(segment.error())));
    for (const Backup& backup : backups)
      if (!is_good && entry.last >= backup.first_segment() && entry.number <= backup.segment)
        verdict_.marks[backup.id] = Mark::damaged;
    ++verdict_.segments;
    if (!is_good) verdict_.damaged_segments.insert(entry.object.name);
    return progress.add(entry.object.size);
  };
  TRY_DO(read_segments(repository_.destination, repository_.keys, segments, take));
  return verdict_;
}

}  // namespace

Result<Verdict> verify_backup(const Repository& repository, const Catalog& catalog,
                              const Backup& backup) {
  const auto segments = catalog.find_segments(backup.first_segment(), backup.segment);
  return Verification(repository, catalog)
      .run({&backup, 1}, segments.value_or(std::span<const SegmentEntry>()));
}

Result<> rehearse_restore(const Repository& repository, const Catalog& catalog,
                          const Backup& backup, const std::string& temporary_directory) {
  class Nowhere final : public Target {
    Result<> add_key(unsigned, const store::Entry&, UnixMs) override { return {}; }
    Result<> add_function(const std::string&, Bytes) override { return {}; }
    Result<> finish() override { return {}; }
    bool is_live() const override { return false; }
  } nowhere;
  const auto last = std::ranges::find(catalog.segments.rbegin(), catalog.segments.rend(), backup.id,
                                      &SegmentEntry::backup);
  if (last == catalog.segments.rend())
    return fail(Errc::no_such_key, "no log segment has restore points for it");
  TRY(const Plan plan, make_plan_in(repository, catalog, *last, std::nullopt));
  TRY_DO(extract(repository, plan, {.temporary_directory = temporary_directory}, nowhere));
  return {};
}

// The marks of earlier verifications do not count, because the objects may have been repaired.
Result<Verdict> verify_all(const Repository& repository, Catalog catalog) {
  catalog.damaged_segments.clear();
  std::uint64_t first = UINT64_MAX;
  for (const Backup& backup : catalog.backups) first = std::min(first, backup.first_segment());
  const std::span needed(std::ranges::lower_bound(catalog.segments, first, {}, &SegmentEntry::last),
                         catalog.segments.end());
  TRY(Verdict verdict, Verification(repository, catalog).run(catalog.backups, needed));
  for (std::string& problem : catalog.problems()) verdict.damage.insert(std::move(problem));
  return verdict;
}

}  // namespace banyan::backup
