#include "node/storage/data_directory.h"

#include <fmt/core.h>

#include "base/number.h"
#include "base/take_until.h"
#include "base/text_file.h"
#include "data/persist/rdb_head.h"

namespace banyan::node {

// Without the note the next start only fails to recognise a restore, so errors are passed over.
void DataDirectory::leave_note(bool is_primary, bool has_whole_aof, UnixMs now) {
  if (settings_.save_points.empty() && !settings_.append_only) return;
  const auto head = persist::read_rdb_head(files_, snapshot_path());
  const std::string text =
      fmt::format("{} {} {} {}\n", is_primary ? "primary" : "replica",
                  has_whole_aof ? "aof" : "rdb", head ? head->cut().value_or(0) : 0, now);
  if (const auto file = files_.create(note_path())) (void)(*file)->write_all(text);
}

void DataDirectory::open() {
  pending_path_ = snapshot_path() + ".restoring";
  is_restoring_ = files_.exists(pending_path_);
  const Result<std::string> note = read_whole_file(files_, note_path());
  if (!note || !files_.remove(note_path())) return;
  Bytes rest = trim(*note);
  const bool was_primary = take_until(rest, ' ') == "primary";
  const bool had_aof = take_until(rest, ' ') == "aof";
  const auto own_cut = parse_int(take_until(rest, ' ')), ended = parse_int(rest);
  const auto head = persist::read_rdb_head(files_, snapshot_path());
  if (!own_cut || !ended || !head || !head->cut()) return;
  const bool is_other = head->cut() != own_cut, is_older = head->cut() <= ended;
  const bool lacks_aof =
      had_aof && !files_.exists(settings_.directory + '/' + settings_.aof_directory);
  // Redis, or a version that knows no notes, may have served the group from this directory since.
  const bool may_be_successors = !is_older && head->position && !head->last_write;
  const bool has_backup = (is_other || lacks_aof) && !may_be_successors && !head->is_repaired;
  shutdown_ = {.was_primary = was_primary,
               .had_whole_aof = had_aof && head->had_aof == true,
               .has_other_snapshot = is_other,
               .has_backup = has_backup,
               .has_older_snapshot = has_backup && is_older};
}

Result<> DataDirectory::begin_restore(const std::string& declaration) {
  is_restoring_ = true;
  Result<> noted = declaration.empty() ? write_whole_file(files_, pending_path_, "")
                                       : files_.rename(declaration, pending_path_);
  if (noted) return files_.sync_directory(settings_.directory);
  // In a read-only directory the snapshot stays as it is, so the declaration remains true.
  if (!settings_.append_only) return {};
  return std::unexpected(std::move(noted).error().in("Cannot record the restore"));
}

Result<> DataDirectory::end_restore() {
  if (!is_restoring_.exchange(false) || !files_.exists(pending_path_)) return {};
  TRY_DO(files_.remove(pending_path_));
  return files_.sync_directory(directory_of(pending_path_));
}

}  // namespace banyan::node
