#include "node/storage/data_directory.h"

#include <fmt/core.h>

#include <cerrno>
#include <cstring>

#include "base/number.h"
#include "base/take_until.h"
#include "data/persist/rdb_head.h"

namespace banyan::node {

namespace {

std::string snapshot_path(const config::Persistence& settings) {
  return settings.directory + '/' + settings.rdb_file;
}

std::string note_path(const config::Persistence& settings) {
  return snapshot_path(settings) + ".shutdown";
}

// The time of the snapshot's data; 0 if there is no snapshot.
UnixMs cut_of_snapshot(Files& files, const config::Persistence& settings) {
  const auto head = persist::read_rdb_head(files, snapshot_path(settings));
  return head ? head->cut().value_or(0) : 0;
}

}  // namespace

Result<> DataDirectory::lock(const config::Persistence& settings) {
  locks_.clear();
  std::vector<std::string> names;
  if (!settings.save_points.empty() && !settings.rdb_file.empty())
    names.push_back(settings.rdb_file);
  if (settings.append_only) names.push_back(settings.aof_directory + '.' + settings.aof_file);
  for (const std::string& name : names) {
    const std::string path = fmt::format("{}/{}.lock", settings.directory, name);
    auto locked = files_.lock(path);
    if (!locked && locked.error().describe().contains(std::strerror(EWOULDBLOCK)))
      return fail(
          fmt::format("Another server keeps its data in {}, and holds the lock {}. Give each "
                      "server its own 'dir', or different file names",
                      settings.directory, path));
    if (locked) locks_.push_back(*std::move(locked));
  }
  return {};
}

// Without the note the next start only fails to recognise a restore, so errors are passed over.
void DataDirectory::leave_note(const config::Persistence& settings, bool is_primary, UnixMs now) {
  if (settings.save_points.empty() && !settings.append_only) return;
  const std::string text =
      fmt::format("{} {} {} {}\n", is_primary ? "primary" : "replica",
                  settings.append_only ? "aof" : "rdb", cut_of_snapshot(files_, settings), now);
  if (const auto file = files_.create(note_path(settings))) (void)(*file)->write_all(text);
}

void DataDirectory::take_note(const config::Persistence& settings) {
  const Result<std::string> note = read_whole_file(files_, note_path(settings));
  if (!note || !files_.remove(note_path(settings))) return;
  Bytes rest = trim(*note);
  was_primary_ = take_until(rest, ' ') == "primary";
  const bool had_aof = take_until(rest, ' ') == "aof";
  const auto own_cut = parse_int(take_until(rest, ' ')), ended = parse_int(rest);
  const UnixMs cut = cut_of_snapshot(files_, settings);
  const bool lacks_aof =
      had_aof && !files_.exists(settings.directory + '/' + settings.aof_directory);
  // A later snapshot is that of another program, which has used the directory meanwhile.
  has_backup_ = own_cut && ended && cut != 0 && cut <= *ended && (cut != *own_cut || lacks_aof);
}

}  // namespace banyan::node
