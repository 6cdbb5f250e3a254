#include "programs/backup/recording/retention.h"

#include <fmt/core.h>

#include "programs/backup/store/times.h"

namespace banyan::backup {

Removals choose_removals(const Catalog& catalog, const RetentionRule& rule) {
  // The first backup that stays is a verified one, and serves the beginning of the period.
  const std::vector<Backup>& backups = catalog.backups;
  std::size_t first_kept = 0;
  for (std::size_t i = 0; i < backups.size(); ++i) {
    if (!rule.keeps_from || backups[i].id > *rule.keeps_from) break;
    if (catalog.mark_of(backups[i].id) == Mark::verified) first_kept = i;
  }
  Removals removals;
  for (const auto& [id, mark] : catalog.marks)
    if (mark == Mark::expired) removals.backups.push_back(id);
  for (std::size_t i = 0; i < first_kept; ++i) removals.backups.push_back(backups[i].id);
  for (const auto& [id, error] : catalog.unreadable) {
    // It is unknown which objects an unreadable backup needs, so nothing is removed until that
    // backup has expired.
    if (!rule.keeps_from || backups.empty() || id > backups[first_kept].id ||
        backups[first_kept].id > *rule.keeps_from ||
        catalog.mark_of(backups[first_kept].id) != Mark::verified)
      return {};
    removals.backups.push_back(id);
  }
  std::set<std::string> needed = rule.in_use;
  std::uint64_t first_segment = backups.empty() ? 0 : UINT64_MAX;
  for (std::size_t i = first_kept; i < backups.size(); ++i) {
    first_segment = std::min(first_segment, backups[i].first_segment());
    for (const Base& base : backups[i].bases) needed.insert(base.object);
  }
  for (const auto& [name, size] : catalog.base_sizes)
    if (const auto number = number_of_base(name);
        number && *number <= rule.last_base && !needed.contains(name))
      removals.objects.push_back(name);
  for (const SegmentEntry& entry : catalog.segments)
    if (entry.last < first_segment) removals.objects.push_back(entry.object.name);
  // The present writer removes the segments that it has merged after a delay for readers.
  for (const SegmentEntry& entry : catalog.ignored)
    if (entry.last < first_segment || entry.writer < rule.last_base.first)
      removals.objects.push_back(entry.object.name);
  return removals;
}

Result<> apply_retention(const Repository& repository, const Catalog& catalog,
                         const RetentionRule& rule) {
  Destination& destination = repository.destination;
  const Removals removals = choose_removals(catalog, rule);
  for (const UnixMs id : removals.backups) TRY_DO(set_mark(destination, id, Mark::expired));
  Progress progress(repository.console, "removing old objects", removals.objects.size());
  for (const std::string& name : removals.objects) {
    TRY_DO(destination.remove(name));
    TRY_DO(progress.add(1));
  }
  for (const UnixMs id : removals.backups) {
    TRY_DO(destination.remove(description_name(id)));
    TRY_DO(set_mark(destination, id, Mark::none));
    repository.console.say(
        fmt::format("the backup of {} has expired and is removed", time_text(id)));
  }
  return {};
}

}  // namespace banyan::backup
