#include "node/storage/aof_files.h"

#include <algorithm>

#include "base/check.h"
#include "base/text_file.h"
#include "node/node.h"
#include "node/storage/aof_loader.h"

namespace banyan::node {

// Commands cannot say what an active site knows of the others.
static bool has_rdb_base(const config::Settings& settings) {
  return settings.persistence.aof_rdb_preamble || !settings.replication.active.name.empty();
}

namespace {

// Runs on the files' thread, which does one thing at a time, so nothing is promised meanwhile. The
// writer switches to the new increment before the manifest names it, because a successor may be
// dropped.
Result<> put_in_place(persist::AofFolder& folder, const persist::AofManifest& next,
                      AofWriter& writer, bool has_successor) {
  writer.write();
  writer.sync(AofWriter::Files::both);
  if (writer.is_lost()) return fail(Errc::io, writer.error());
  if (has_successor && !writer.swap())
    return fail(Errc::io, writer.has_failed()
                              ? "the present increment cannot be completed: " + writer.error()
                              : "the new increment could not be written");
  Result<> written = folder.write(next);
  if (!written && folder.says(next)) written = folder.write(next);  // its name was not safe
  if (written) {
    writer.count_sync();
    writer.drop_successor();
    return {};
  }
  // If the manifest is there all the same, a power cut may restore either of the two.
  if (folder.says(next) || (has_successor && !writer.swap())) writer.give_up(written.error());
  return written;
}

// Deletes the names of the files, and returns the open files.
std::vector<std::unique_ptr<File>> take_history(persist::AofFolder& folder,
                                                persist::AofManifest& manifest) {
  std::vector<std::unique_ptr<File>> files;
  for (const persist::AofFile& old : manifest.history)
    if (auto file = folder.files().open_read(folder.path_of(old)))
      files.push_back(*std::move(file));
  (void)folder.remove_history(manifest);
  return files;
}

}  // namespace

void AofFiles::offload(std::move_only_function<Result<>()> work,
                       std::move_only_function<void(const Result<>&)> done) {
  auto result = std::make_shared<Result<>>();
  Task first = [result, work = std::move(work)]() mutable { *result = work(); };
  Task then = [this, result, done = std::move(done)]() mutable {
    const Worker::Inside inside(node_.main_worker());
    done(*result);
  };
  thread_.offload(std::move(first), std::move(then));
}

Result<> AofFiles::open() {
  thread_.start("aof");
  folder_.emplace(aof_folder(node_));
  bool migrated = false;
  TRY(std::optional<persist::AofManifest> manifest, folder_->open(migrated));
  manifest_ = std::move(manifest).value_or(persist::AofManifest{});
  return {};
}

// --- The start.

Result<AofFiles::Sizes> AofFiles::begin(bool needs_new_base) {
  remove_leftovers();
  if (!manifest_.base && manifest_.increments.empty()) {
    TRY(manifest_.base, write_base());
  } else if (needs_new_base) {
    TRY_DO(replace_files());
  }
  return open_last();
}

// Deletes files of an interrupted rewrite, which no manifest names.
void AofFiles::remove_leftovers() {
  Files& files = node_.env().files();
  const Result<std::vector<std::string>> names = files.list(folder_->path());
  if (!names) return;
  for (const std::string& name : *names)
    if (name.starts_with("temp-") || name.ends_with(".manifest.tmp") ||
        name == manifest_.next_base(folder_->stem(), true).name ||
        name == manifest_.next_base(folder_->stem(), false).name ||
        name == manifest_.next_increment(folder_->stem()).name)
      (void)files.remove(folder_->path() + "/" + name);
}

Result<persist::AofFile> AofFiles::write_base() {
  const bool is_rdb = has_rdb_base(node_.settings());
  persist::AofFile base = manifest_.next_base(folder_->stem(), is_rdb);
  node_.logger().notice("Writing {}, the first base of the append-only file.", base.name);
  TRY_DO(node_.env().files().make_directories(folder_->path()));
  TRY_DO(node_.snapshots().write_base_now({folder_->path_of(base), !is_rdb}));
  return base;
}

// After a repair or a restore, new records cannot follow the old ones, because the data no longer
// belong to that history. The old files stay on the disk, for a recovery by hand.
Result<> AofFiles::replace_files() {
  TRY(const persist::AofFile base, write_base());
  const persist::AofFile increment = manifest_.next_increment(folder_->stem());
  persist::AofManifest next = manifest_.after_rewrite(base, &increment);
  next.history = manifest_.history;
  TRY_DO(write_whole_file(node_.env().files(), folder_->path_of(increment), ""));
  TRY_DO(folder_->write(next));
  manifest_ = std::move(next);
  node_.logger().warning(
      "The files in {} with lower numbers than {} are no longer used. Remove them when you no "
      "longer need them.",
      folder_->path(), base.name);
  return {};
}

Result<AofFiles::Sizes> AofFiles::open_last() {
  CHECK(folder_ && !writer_->is_open());
  Files& files = node_.env().files();
  const bool is_new = manifest_.increments.empty();
  if (is_new) manifest_.increments.push_back(manifest_.next_increment(folder_->stem()));
  const persist::AofFile& last = manifest_.increments.back();
  node_.logger().notice("{} {}, to which new writes are appended.", is_new ? "Creating" : "Opening",
                        last.name);
  TRY(std::unique_ptr<File> file, files.open_append(folder_->path_of(last)));
  TRY(const std::uint64_t size, file->size());
  if (is_new) TRY_DO(folder_->write(manifest_));
  // An earlier process may have ended before the names of these files were on the disk.
  TRY_DO(files.sync_directory(folder_->path()));
  TRY_DO(files.sync_directory(directory_of(folder_->path())));
  Sizes sizes;
  std::vector<persist::AofFile> others = manifest_.increments;
  others.pop_back();
  if (manifest_.base) others.push_back(*manifest_.base);
  for (const persist::AofFile& other : others) {
    TRY(const auto opened, files.open_read(folder_->path_of(other)));
    TRY(const std::uint64_t bytes, opened->size());
    sizes.sealed_bytes += bytes;
    if (manifest_.base && other.name == manifest_.base->name) sizes.base_bytes = bytes;
  }
  writer_->open(std::move(file), size, node_.log().next(), node_.stream_database());
  return sizes;
}

void AofFiles::remove_history() {
  if (folder_ && !rewrite_) (void)folder_->remove_history(manifest_);
}

// --- A rewrite.

void AofFiles::prepare_rewrite(Done created) {
  CHECK(!rewrite_ && folder_);
  const bool is_rdb = has_rdb_base(node_.settings());
  rewrite_ = Rewrite{.base = manifest_.next_base(folder_->stem(), is_rdb),
                     .increment = manifest_.next_increment(folder_->stem())};
  if (!created) {
    (void)node_.env().files().make_directories(folder_->path());  // or else the base says why not
    return;
  }
  node_.logger().notice("Creating {}, the new increment for the rewrite of the append-only file.",
                        rewrite_->increment.name);
  // On the files' thread, before the cut.
  const auto file = rewrite_->file = std::make_shared<std::unique_ptr<File>>();
  offload(
      [folder = *folder_, increment = rewrite_->increment, file]() mutable -> Result<> {
        const std::string path = folder.path_of(increment);
        TRY_DO(folder.files().make_directories(folder.path()));
        (void)folder.files().remove(path);  // of an attempt that failed
        TRY(*file, folder.files().open_append(path));
        return {};
      },
      [this, file, created = std::move(created)](const Result<>& made) {
        if (rewrite_ && rewrite_->file == file) created(made);
      });
}

Snapshots::Base AofFiles::new_base() const {
  return {folder_->path_of(rewrite_->base), rewrite_->base.name.ends_with(".aof")};
}

void AofFiles::commit_rewrite(bool has_successor, Done done) {
  CHECK(rewrite_);
  const bool has_increment = rewrite_->file != nullptr;
  const auto commit = rewrite_->commit = std::make_shared<Commit>();
  offload(
      [folder = *folder_, writer = writer_, commit, has_successor,
       next =
           manifest_.after_rewrite(rewrite_->base, has_increment ? &rewrite_->increment : nullptr),
       keeps_history = node_.settings().persistence.aof_keep_history]() mutable -> Result<> {
        const std::lock_guard lock(commit->mutex);
        if (commit->is_cancelled) return {};
        Result<> placed = put_in_place(folder, next, *writer, has_successor);
        if (placed && !keeps_history) commit->removed = take_history(folder, next);
        if (placed || folder.says(next)) commit->manifest = std::move(next);
        return placed;
      },
      [this, commit, done = std::move(done)](const Result<>& placed) {
        // Close the deleted files in the background: freeing their disk space may take seconds.
        node_.env().main_loop().offload([commit] { commit->removed.clear(); }, {});
        if (!rewrite_ || rewrite_->commit != commit) return;
        CHECK(!placed || commit->manifest);
        if (placed) {
          manifest_ = *commit->manifest;
          rewrite_.reset();
        }
        done(placed);
      });
}

void AofFiles::drop_rewrite() {
  if (!rewrite_) return;
  if (const std::shared_ptr<Commit> commit = rewrite_->commit) {
    const std::lock_guard lock(commit->mutex);
    commit->is_cancelled = true;
    if (commit->manifest) manifest_ = *commit->manifest;
  }
  writer_->drop_successor();
  remove_new_files();
  rewrite_.reset();
}

// Deletes the increment of a failed rewrite, and its base if that was complete: on a full disk they
// may be what fills it.
void AofFiles::remove_new_files() {
  if (rewrite_->file == nullptr ||
      std::ranges::find(manifest_.increments, rewrite_->increment) != manifest_.increments.end())
    return;
  offload(
      [folder = *folder_, increment = rewrite_->increment, base = rewrite_->base,
       has_base = rewrite_->commit != nullptr]() -> Result<> {
        if (has_base) (void)folder.files().remove(folder.path_of(base));
        return folder.files().remove(folder.path_of(increment));
      },
      [](const Result<>&) {});
}

}  // namespace banyan::node
