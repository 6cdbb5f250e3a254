#include "node/storage/newest_copy.h"

#include <fmt/format.h>

#include "data/persist/rdb_head.h"
#include "node/node.h"
#include "node/storage/aof_loader.h"
#include "node/storage/snapshots.h"

namespace banyan::node {

namespace {

constexpr UnixMs kSecond = 1000;

CopyAges ages_of(Files& files, const std::string& snapshot, const persist::AofFolder& folder,
                 const persist::AofManifest& manifest) {
  CopyAges ages;
  if (const auto head = persist::read_rdb_head(files, snapshot)) {
    ages.snapshot_cut = head->cut();
    ages.is_cut_exact = head->cut_ms.has_value();
    ages.had_aof = head->had_aof;
  }
  if (manifest.base)
    if (const auto head = persist::read_rdb_head(files, folder.path_of(*manifest.base))) {
      ages.base_cut = head->cut_ms;
      ages.is_base_repaired = head->is_repaired;
    }
  if (const auto modified = files.modified(snapshot)) ages.snapshot_written = *modified;
  std::vector<std::string> paths;
  if (folder.place_of(manifest) != folder.path()) paths.push_back(folder.place_of(manifest));
  if (manifest.base) paths.push_back(folder.path_of(*manifest.base));
  for (const persist::AofFile& file : manifest.increments) paths.push_back(folder.path_of(file));
  for (const std::string& path : paths)
    if (const auto modified = files.modified(path))
      ages.aof_written = std::max(*modified, ages.aof_written.value_or(0));
  return ages;
}

// Renames the file to an unused name.
Result<> set_aside(Node& node, const std::string& path) {
  Files& files = node.env().files();
  std::string kept;
  for (UnixMs second = node.env().unix_ms() / 1000; kept.empty() || files.exists(kept); ++second)
    kept = fmt::format("{}.kept-{}", path, second);
  TRY_DO(files.rename(path, kept));
  node.logger().warning("{} is kept as {}. Remove that file when you no longer need it.", path,
                        kept);
  return {};
}

}  // namespace

Newer newer_copy(const CopyAges& ages) {
  if (ages.had_aof == true) return Newer::append_only_file;
  if (!ages.snapshot_cut) return Newer::unknown;
  // If there was no append-only file at the cut, that file is entirely older or entirely newer.
  if (ages.had_aof && ages.base_cut)
    return *ages.base_cut >= *ages.snapshot_cut ? Newer::append_only_file : Newer::snapshot;
  if (!ages.aof_written) return Newer::unknown;
  if (*ages.aof_written < *ages.snapshot_cut) return Newer::snapshot;
  if (ages.is_cut_exact || *ages.aof_written >= *ages.snapshot_cut + kSecond)
    return Newer::append_only_file;
  return Newer::unknown;
}

bool is_restored_backup(const CopyAges& ages) {
  return ages.snapshot_written && ages.aof_written && *ages.snapshot_written > *ages.aof_written;
}

Result<DataSource> choose_data(Node& node, bool has_backup) {
  Files& files = node.env().files();
  const config::Persistence& s = node.settings().persistence;
  const std::string snapshot = node.snapshots().path();
  const persist::AofFolder folder = aof_folder(node);
  TRY(const std::optional<persist::AofManifest> manifest, folder.look());
  const bool has_aof = manifest && (manifest->base || !manifest->increments.empty());
  if (!files.exists(snapshot)) {
    if (!has_aof) return DataSource::nothing;
    if (s.append_only || !s.save_points.empty()) return DataSource::append_only_file;
    node.logger().warning(
        "{} is not loaded, because appendonly is no and there are no save points.", folder.path());
    return DataSource::nothing;
  }
  if (!has_aof) return DataSource::snapshot;

  const CopyAges ages = ages_of(files, snapshot, folder, *manifest);
  if (!s.append_only && is_restored_backup(ages)) return DataSource::snapshot;
  if (!s.append_only && has_backup) {
    TRY_DO(set_aside(node, folder.place_of(*manifest)));
    return DataSource::snapshot;
  }
  const Newer newer = newer_copy(ages);
  const bool loads_aof =
      newer == Newer::append_only_file || (newer == Newer::unknown && s.append_only);
  const std::string aof = folder.place_of(*manifest);
  const std::string& loaded = loads_aof ? aof : snapshot;
  const std::string& other = loads_aof ? snapshot : aof;
  if (newer == Newer::unknown)
    node.logger().warning(
        "Cannot determine whether {} or {} is newer. Loading {}, because appendonly is {}.",
        snapshot, aof, loaded, s.append_only ? "yes" : "no");
  else if (loads_aof != s.append_only)
    node.logger().warning("{} is newer than {}, so it is loaded, although appendonly is {}.",
                          loaded, other, s.append_only ? "yes" : "no");
  // Without either setting no new file replaces it. The next start needs both copies to choose the
  // same again: without a snapshot it would load nothing.
  const bool is_saved = s.append_only || !s.save_points.empty();
  if (is_saved && (newer == Newer::unknown || loads_aof != s.append_only || ages.is_base_repaired))
    TRY_DO(set_aside(node, other));
  return loads_aof ? DataSource::append_only_file : DataSource::snapshot;
}

}  // namespace banyan::node
