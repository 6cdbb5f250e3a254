#include "programs/backup/restoring/directory_target.h"

#include <fmt/core.h>
#include <sys/stat.h>

#include <algorithm>

#include "base/crc.h"
#include "data/persist/restore_declaration.h"

namespace banyan::backup {
namespace {

constexpr std::size_t kRdbChunkBytes = std::size_t{1} << 20;

// Servers make their data directory their working directory. Returns the ID of such a process, if
// this user may look at it.
std::string server_working_in(Files& files, const std::string& directory) {
  struct stat wanted {
  }, found{};
  if (::stat(directory.c_str(), &wanted) != 0) return "";
  for (const std::string& id : files.list("/proc").value_or(std::vector<std::string>()))
    if (::stat(fmt::format("/proc/{}/cwd", id).c_str(), &found) == 0 &&
        found.st_dev == wanted.st_dev && found.st_ino == wanted.st_ino &&
        read_whole_file(files, fmt::format("/proc/{}/comm", id)).value_or("").contains("-server"))
      return id;
  return "";
}

}  // namespace

// Compression would take most of the time of a restore.
DirectoryTarget::DirectoryTarget(Env& env, std::string directory)
    : env_(env),
      files_(env.files()),
      directory_(std::move(directory)),
      path_(directory_ + "/dump.rdb"),
      temporary_(fmt::format("{}/temp-{}-0.rdb", directory_, env.process_id())),
      encoder_(pending_, {.compression = persist::Compression::off}) {}

DirectoryTarget::~DirectoryTarget() {
  if (file_ != nullptr) (void)files_.remove(temporary_);
}

Result<> DirectoryTarget::open(bool replaces) {
  TRY_DO(files_.make_directories(directory_));
  TRY(const std::vector<std::string> names, files_.list(directory_));
  const auto other = std::ranges::find_if(
      names, [](Bytes name) { return name.ends_with(".rdb.lock") && name != "dump.rdb.lock"; });
  if (other != names.end())
    return fail(fmt::format(
        "{1}.lock shows that a server in {0} uses {1}, and would not load dump.rdb; restore into "
        "another directory, and move both files here under the name of the server's dbfilename",
        directory_, other->substr(0, other->rfind('.'))));
  for (const std::string& name : names) {
    if (name == "appendonlydir" || name.ends_with(".aof"))
      return fail(
          fmt::format("{} has an append-only file, which a server could load instead of "
                      "the restored data; move {} away, or use another directory",
                      directory_, name));
    if (name.ends_with(".rdb") && !name.starts_with("temp-") && !replaces)
      return fail(
          fmt::format("{} contains {}; use another directory, or --replace", directory_, name));
  }
  if (const std::string server = server_working_in(files_, directory_); !server.empty())
    return fail(fmt::format("a server is running in {} (process {})", directory_, server));
  // A lock file that this program made could belong to another user than the server.
  if (files_.exists(path_ + ".lock")) {
    TRY_IN(lock_, files_.lock(path_ + ".lock"), "a server seems to be running in " + directory_);
  }
  TRY(file_, files_.create(temporary_));
  encoder_.begin({.created_unix_seconds = env_.unix_ms() / 1000});
  return {};
}

Result<> DirectoryTarget::write_chunk() {
  encoder_.take(chunk_);
  return file_->write_all(chunk_);
}

Result<> DirectoryTarget::add_key(unsigned database, const store::Entry& entry, UnixMs expiry) {
  if (std::exchange(database_, database) != database) encoder_.select_db(database);
  const persist::RdbType type = persist::rdb_type(entry);
  version_ = std::max(version_, persist::rdb_version_for(type));
  encoder_.key(type, entry.key(),
               {.expires_at = expiry == kNoExpiry ? std::nullopt : std::optional(expiry)});
  encoder_.value(entry);
  return encoder_.size() >= kRdbChunkBytes ? write_chunk() : Result<>();
}

Result<> DirectoryTarget::add_function(const std::string&, Bytes code) {
  encoder_.function(code);
  return {};
}

// The header names the oldest version, so that as many servers as possible can load the file. A
// value that needs a newer one is rare, and then the checksum has to be computed again.
Result<> DirectoryTarget::raise_version() {
  TRY(const std::unique_ptr<File> file, files_.open_update(temporary_));
  TRY_DO(file->write_all(persist::rdb_header(version_)));
  TRY_DO(file->seek(0));
  TRY(const std::uint64_t size, file->size());
  std::uint64_t checksum = 0;
  chunk_.resize(kRdbChunkBytes);
  for (std::uint64_t left = size - sizeof checksum; left > 0;) {
    TRY(const std::size_t count, file->read(chunk_.data(), std::min(left, chunk_.size())));
    if (count == 0) return damaged(temporary_, "it is truncated");
    checksum = crc64(checksum, Bytes(chunk_.data(), count));
    left -= count;
  }
  store_to(chunk_.data(), checksum);
  return file->write_all(Bytes(chunk_.data(), sizeof checksum));
}

Result<> DirectoryTarget::finish() {
  encoder_.end();
  TRY_DO(write_chunk());
  if (version_ != persist::kRdbVersionWritten) TRY_DO(raise_version());
  TRY_DO(file_->sync());
  TRY_DO(files_.rename(temporary_, path_));
  file_.reset();
  TRY_DO(files_.sync_directory(directory_));
  return persist::declare_restore(files_, path_, env_.unix_ms());
}

}  // namespace banyan::backup
