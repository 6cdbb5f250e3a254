#include "node/storage/data_choice.h"

#include <fmt/format.h>

#include "data/persist/restore_declaration.h"
#include "node/node.h"
#include "node/storage/aof_loader.h"

namespace banyan::node {

DataChoice::DataChoice(Node& node, DataDirectory& directory, std::string snapshot, bool may_use_aof)
    : node_(node),
      directory_(directory),
      snapshot_(std::move(snapshot)),
      may_use_aof_(may_use_aof) {}

Result<> DataChoice::look() {
  Files& files = node_.env().files();
  snapshot_head_ = persist::read_rdb_head(files, snapshot_).value_or(persist::RdbHead());
  if (!may_use_aof_) return {};
  const persist::AofFolder folder = aof_folder(node_);
  TRY(const std::optional<persist::AofManifest> manifest, folder.look());
  aof_ = manifest ? folder.place_of(*manifest) : folder.path();
  if (!manifest || (!manifest->base && manifest->increments.empty())) return {};

  std::vector<std::string> paths;
  if (aof_ != folder.path()) paths.push_back(aof_);
  if (manifest->base) {
    paths.push_back(folder.path_of(*manifest->base));
    base_head_ = persist::read_rdb_head(files, paths.back()).value_or(persist::RdbHead());
  }
  for (const persist::AofFile& file : manifest->increments) paths.push_back(folder.path_of(file));
  ages_ = {.snapshot_cut = snapshot_head_.cut(),
           .is_cut_exact = snapshot_head_.cut_ms.has_value(),
           .had_aof = snapshot_head_.had_aof,
           .base_cut = base_head_.cut_ms};
  if (const auto modified = files.modified(snapshot_)) ages_.snapshot_written = *modified;
  for (const std::string& path : paths)
    if (const auto modified = files.modified(path))
      ages_.aof_written = std::max(*modified, ages_.aof_written.value_or(0));
  histories_ = {.snapshot = history_of(snapshot_head_), .is_aof_whole = !base_head_.is_repaired};
  reader_.emplace(folder, *manifest, base_head_);
  return {};
}

Result<DataSource> DataChoice::begin() {
  TRY_DO(look());
  TRY(const DataSource declared, obey_declaration());
  if (declared != DataSource::undecided) return declared;
  const config::Persistence& s = node_.settings().persistence;
  if (!node_.env().files().exists(snapshot_)) {
    if (!reader_) return DataSource::nothing;
    if (s.append_only || !s.save_points.empty()) return DataSource::append_only_file;
    node_.logger().warning(
        "{} is not loaded, because appendonly is no and there are no save points.", aof_);
    return DataSource::nothing;
  }
  return reader_ ? go_on() : take_snapshot();
}

Result<DataSource> DataChoice::obey_declaration() {
  Files& files = node_.env().files();
  // Redis records only the second, and may have written its base in that of the declaration.
  const std::optional<UnixMs> base_saved =
      base_head_.cut().transform([&](UnixMs cut) { return base_head_.cut_ms ? cut : cut + 999; });
  std::vector<std::string> declared;
  for (const std::string& path : {snapshot_, aof_}) {
    const std::string declaration = persist::declaration_of(path);
    if (path.empty() || !files.exists(declaration)) continue;
    if (!persist::has_lapsed(files, path, std::max(snapshot_head_.cut(), base_saved))) {
      declared.push_back(path);
      continue;
    }
    node_.logger().warning(
        "{} is ignored, because a server has saved data here since that restore.", declaration);
    (void)files.remove(declaration);
  }
  if (declared.empty()) return DataSource::undecided;
  const std::string declaration = persist::declaration_of(declared[0]);
  if (declared.size() > 1)
    return fail(fmt::format("Both {} and {} declare a restore. Remove one of them.", declaration,
                            persist::declaration_of(declared[1])));
  const bool is_aof = declared[0] == aof_, has_snapshot = files.exists(snapshot_);
  if (is_aof ? !reader_ : !has_snapshot)
    return fail(fmt::format(
        "{} declares a restore, but there are no data in {}. Copy the backup there, or remove the "
        "declaration.",
        declaration, declared[0]));
  node_.logger().warning("Restoring the data in {}, as {} declares.", declared[0], declaration);
  if (reader_ && has_snapshot) TRY_DO(set_aside(is_aof ? snapshot_ : aof_));
  TRY_DO(directory_.begin_restore(declaration));
  return is_aof ? DataSource::append_only_file : DataSource::snapshot;
}

Result<DataSource> DataChoice::go_on() {
  const bool append_only = node_.settings().persistence.append_only;
  const bool is_read = !histories_.snapshot || reader_->read_some();
  histories_.aof = reader_->history();
  if (append_only && histories_.aof_has_all()) return DataSource::append_only_file;
  if (!is_read) return DataSource::undecided;

  const Newer newer = newer_copy(ages_, histories_);
  const DataDirectory::Shutdown& shutdown = directory_.last_shutdown();
  if (!append_only && (is_restored_backup(ages_) || shutdown.has_older_snapshot)) {
    if (newer == Newer::append_only_file || shutdown.has_older_snapshot) {
      node_.logger().warning(
          "Loading {}, because appendonly is no and that file was put there after the last write "
          "to {}.",
          snapshot_, aof_);
      TRY_DO(set_aside(aof_));
    }
    return take_snapshot();
  }
  // At a clean shutdown the append-only file had all writes, so an administrator has removed some.
  if (newer == Newer::snapshot && append_only && shutdown.had_whole_aof &&
      !shutdown.has_other_snapshot && histories_.is_aof_whole) {
    node_.logger().warning(
        "{} has been shortened or replaced since the shutdown, so it is loaded, although {} has "
        "later writes.",
        aof_, snapshot_);
    TRY_DO(set_aside(snapshot_));
    return DataSource::append_only_file;
  }
  return choose_between(newer);
}

Result<DataSource> DataChoice::choose_between(Newer newer) {
  const config::Persistence& s = node_.settings().persistence;
  const bool loads_aof =
      newer == Newer::append_only_file || (newer != Newer::snapshot && s.append_only);
  const std::string& loaded = loads_aof ? aof_ : snapshot_;
  const std::string& other = loads_aof ? snapshot_ : aof_;
  if (newer == Newer::unknown)
    node_.logger().warning(
        "Cannot determine whether {} or {} is newer. Loading {}, because appendonly is {}.",
        snapshot_, aof_, loaded, s.append_only ? "yes" : "no");
  else if (loads_aof != s.append_only)
    node_.logger().warning("{} is newer than {}, so it is loaded, although appendonly is {}.",
                           loaded, other, s.append_only ? "yes" : "no");
  // Without either setting no new file replaces it. The next start needs both copies to choose the
  // same again: without a snapshot it would load nothing.
  const bool is_saved = s.append_only || !s.save_points.empty();
  if (is_saved &&
      (newer == Newer::unknown || loads_aof != s.append_only || !histories_.is_aof_whole))
    TRY_DO(set_aside(other));
  return loads_aof ? DataSource::append_only_file : take_snapshot();
}

// To replace the snapshot of a primary after its clean shutdown is as good as a declaration.
// A voter is restored in that way only to let it catch up.
Result<DataSource> DataChoice::take_snapshot() {
  const DataDirectory::Shutdown& shutdown = directory_.last_shutdown();
  if (!shutdown.was_primary || !shutdown.has_backup || node_.settings().replication.needs_quorum())
    return DataSource::snapshot;
  node_.logger().warning(
      "The snapshot has been replaced since the shutdown, so it counts as a restored backup.");
  TRY_DO(directory_.begin_restore(""));
  return DataSource::snapshot;
}

bool DataChoice::may_hide_group() const {
  return !snapshot_head_.stores_members && !directory_.last_shutdown().was_primary &&
         (snapshot_head_.position || snapshot_head_.cut_ms);
}

// Renames the file to an unused name.
Result<> DataChoice::set_aside(const std::string& path) {
  Files& files = node_.env().files();
  std::string kept;
  for (UnixMs second = node_.env().unix_ms() / 1000; kept.empty() || files.exists(kept); ++second)
    kept = fmt::format("{}.kept-{}", path, second);
  TRY_DO(files.rename(path, kept));
  node_.logger().warning("{} is kept as {}. Remove that file when you no longer need it.", path,
                         kept);
  return files.sync_directory(directory_of(path));
}

}  // namespace banyan::node
