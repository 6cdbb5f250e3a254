#include "sim/worlds/histories/data_files.h"

#include <fmt/format.h>

#include "base/check.h"
#include "base/number.h"
#include "base/take_until.h"
#include "data/persist/aof_manifest.h"
#include "data/persist/aof_record.h"
#include "data/persist/rdb_head.h"

namespace banyan::sim::histories {
namespace {

constexpr const char* kSnapshot = "/data/dump.rdb";
constexpr const char* kDeclaration = "/data/dump.rdb.restore";
constexpr const char* kPendingRestore = "/data/dump.rdb.restoring";
constexpr const char* kMembers = "/data/members-6379.conf";
constexpr const char* kAofDirectory = "/data/appendonlydir";
constexpr Bytes kKeyPrefix = "{b}write-";  // the tag belongs to the slots of the first shard

Writes writes_in(Bytes text, Writes flushed) {
  Writes found = text.contains("FLUSHALL") ? flushed : 0;
  for (auto at = text.find(kKeyPrefix); at != Bytes::npos; at = text.find(kKeyPrefix)) {
    text.remove_prefix(at + kKeyPrefix.size());
    if (const auto number = parse_unsigned(take_until(text, '.')); number && *number < kWritesMax)
      found |= Writes{1} << *number;
  }
  return found;
}

// A loss of power may leave the name of a key in a record that is incomplete or ends in zeros.
Bytes whole_records(Bytes increment) {
  constexpr Bytes kLineEnd = "\r\n";
  for (auto at = increment.find(persist::kAofRecordMark); at != Bytes::npos;
       at = increment.find(persist::kAofRecordMark, at + 1)) {
    const std::size_t end = increment.find(kLineEnd, at);
    const auto line = persist::parse_aof_record_line(increment.substr(at, end - at));
    if (end == Bytes::npos || !line) return increment.substr(0, at);
    const Bytes commands = increment.substr(end + kLineEnd.size(), line->bytes);
    if (commands.size() < line->bytes || commands.ends_with('\0')) return increment.substr(0, at);
  }
  return increment;
}

// The value of an auxiliary field, after the byte that gives its length or encoding.
Bytes aux_field(Bytes snapshot, Bytes name, std::size_t size) {
  const std::size_t at = snapshot.find(name);
  return at == Bytes::npos ? "" : snapshot.substr(at + name.size() + 1, size);
}

}  // namespace

std::string key_of(unsigned number) { return fmt::format("{}{}.", kKeyPrefix, number); }

Writes copy_in(Bytes text, Writes flushed) {
  const Writes found = writes_in(text, flushed);
  return (found & 1) == 0 ? found | flushed : found;
}

std::vector<std::string> DataFiles::paths_in(const std::string& directory) const {
  auto paths = disk_.list(directory).value_or(std::vector<std::string>());
  for (std::string& path : paths) path.insert(0, directory + '/');
  return paths;
}

std::string DataFiles::append_only_file() const {
  const auto read = [this](Bytes name) {
    return disk_.content(fmt::format("{}/{}", kAofDirectory, name)).value_or("");
  };
  const auto manifest = persist::AofManifest::parse(read("appendonly.aof.manifest"));
  if (!manifest) return "";
  std::string text = manifest->base ? read(manifest->base->name) : "";
  for (const persist::AofFile& file : manifest->increments) text += whole_records(read(file.name));
  return text;
}

Writes DataFiles::copy(bool has_aof) const {
  const std::string aof = disk_.exists(kDeclaration) ? "" : append_only_file();
  if (has_aof && !aof.empty()) return copy_in_file(aof);
  return copy_in_file(aof) | copy_in_file(disk_.content(kSnapshot).value_or(""));
}

Writes DataFiles::dropped_writes() const {
  Writes found = 0;
  for (const std::string& path : paths_in("/data")) {
    if (!path.starts_with("/data/dropped-writes-")) continue;
    const std::string text = disk_.content(path).value_or("");
    found |= path.ends_with(".rdb") ? copy_in_file(text) : writes_in(text, flushed_);
  }
  return found;
}

std::string DataFiles::describe() const {
  const std::string snapshot = disk_.content(kSnapshot).value_or(""), aof = append_only_file();
  const Bytes base = Bytes(aof).substr(0, aof.find("#HISTORY:"));
  return fmt::format("{} {} {} {} {} {} {} {} {}", copy_in_file(snapshot),
                     aux_field(snapshot, "repl-id", 40),
                     aux_field(snapshot, persist::kAuxHadAof, 1), copy_in_file(aof),
                     writes_in(base, 0), aof.contains("FLUSHALL"), disk_.exists(kPendingRestore),
                     disk_.exists(kMembers), dropped_writes());
}

DataFiles::Contents DataFiles::contents() const {
  std::vector<std::string> paths = paths_in(kAofDirectory);
  paths.insert(paths.end(), {kSnapshot, kMembers});
  Contents contents;
  for (const std::string& path : paths)
    if (const auto content = disk_.content(path)) contents[path] = *content;
  return contents;
}

void DataFiles::replace_by(const Contents& contents) {
  // A simulated disk cannot remove a directory, so the files are moved away.
  const std::string attic = fmt::format("/attic/{}", paths_in("/attic").size());
  CHECK(disk_.make_directories(attic + "/data"));
  for (const std::string& path : paths_in("/data"))
    if (path.starts_with(kSnapshot) || path.starts_with(kAofDirectory) || path == kMembers)
      CHECK(disk_.rename(path, attic + path));
  CHECK(disk_.sync_directory("/data"));
  for (const auto& [path, content] : contents) {
    CHECK(disk_.make_directories(directory_of(path)) && disk_.sync_directory("/data"));
    disk_.put(path, content);
  }
}

void DataFiles::declare_restore(const Contents& backup) {
  CHECK(disk_.sync_directory("/data"));
  disk_.put(kSnapshot, backup.at(kSnapshot));
  disk_.put(kDeclaration, "");
}

void DataFiles::declare_restore_without_history() {
  const auto counted = [](const std::string& text) {
    return static_cast<char>(text.size()) + text;
  };
  const std::string string_type(1, '\0'), no_checksum(8, '\0');
  declare_restore({{kSnapshot, "REDIS0009" + string_type + counted(key_of(0)) + counted("1") +
                                   '\xff' + no_checksum}});
}

}  // namespace banyan::sim::histories
