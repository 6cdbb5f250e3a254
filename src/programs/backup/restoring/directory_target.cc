#include "programs/backup/restoring/directory_target.h"

#include <fmt/core.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "base/crc.h"
#include "data/persist/restore_declaration.h"
#include "data/persist/saved_indexes.h"
#include "os/descriptor.h"
#include "programs/backup/store/folder.h"
#include "programs/backup/store/times.h"

namespace banyan::backup {
namespace {

constexpr std::size_t kRdbChunkBytes = std::size_t{1} << 20;

// Servers make their data directory their working directory. Returns the ID of such a process, if
// this user may look at it.
std::string server_working_in(Files& files, const std::string& directory) {
  struct stat wanted{}, found{};
  if (::stat(directory.c_str(), &wanted) != 0) return "";
  for (const std::string& id : files.list("/proc").value_or(std::vector<std::string>()))
    if (::stat(fmt::format("/proc/{}/cwd", id).c_str(), &found) == 0 &&
        found.st_dev == wanted.st_dev && found.st_ino == wanted.st_ino &&
        read_whole_file(files, fmt::format("/proc/{}/comm", id)).value_or("").contains("-server"))
      return id;
  return "";
}

// Whether the path is a snapshot or an append-only directory, whatever its name is.
bool holds_data(Files& files, const std::string& path) {
  struct stat facts{};
  if (::stat(path.c_str(), &facts) != 0 || !S_ISREG(facts.st_mode))
    return std::ranges::any_of(files.list(path).value_or(std::vector<std::string>()),
                               [](Bytes name) { return name.ends_with(".manifest"); });
  std::string start(6, '\0');
  const auto file = files.open_read(path);
  return file && (*file)->read(start.data(), start.size()) &&
         (start == "REDIS0" || start == "VALKEY" || start.starts_with("VCS\1"));
}

}  // namespace

// Compression would take most of the time of a restore.
DirectoryTarget::DirectoryTarget(Env& env, Console& console, Options options)
    : env_(env),
      files_(env.files()),
      console_(console),
      options_(std::move(options)),
      name_(options_.file_name.empty() ? "dump.rdb" : options_.file_name),
      path_(options_.directory + "/" + name_),
      temporary_(fmt::format("{}/temp-{}-0.rdb", options_.directory, env.process_id())),
      encoder_(pending_, {.compression = persist::Compression::off}) {}

DirectoryTarget::~DirectoryTarget() {
  if (file_ != nullptr) (void)files_.remove(temporary_);
}

Result<> DirectoryTarget::check_names() {
  const std::string& directory = options_.directory;
  TRY(const std::vector<std::string> names, files_.list(directory));
  const auto is_snapshot = [&](Bytes name) {
    return name == name_ || (name.ends_with(".rdb") && !name.starts_with("temp-"));
  };
  const bool has_own = files_.exists(path_) || files_.exists(path_ + ".lock");
  for (Bytes name : names) {
    const bool is_lock = name.ends_with(".lock");
    if (is_lock) name = name.substr(0, name.rfind('.'));
    if (options_.file_name.empty() && name != name_ && is_snapshot(name) && (is_lock || !has_own))
      return fail(
          fmt::format("it seems that a server in {} uses {}, and would not load dump.rdb; give the "
                      "name that it "
                      "loads with --dbfilename",
                      directory, name));
  }
  for (const std::string& name : names) {
    if (name == "appendonlydir" || name.ends_with(".aof"))
      return fail(
          fmt::format("{} has an append-only file, which a server could load instead of "
                      "the restored data; move {} away, or use another directory",
                      directory, name));
    if (is_snapshot(name) && !options_.replaces)
      return fail(
          fmt::format("{} contains {}; use another directory, or --replace", directory, name));
    if (name != name_ && !name.starts_with("temp-") &&
        holds_data(files_, fmt::format("{}/{}", directory, name)))
      console_.say(fmt::format(
          "warning: {} also holds data, which a server would load if its settings name it", name));
  }
  return {};
}

// For a dry run, in which the directory need not exist.
Result<> DirectoryTarget::check_disk() const {
  std::string existing = options_.directory;
  while (!files_.exists(existing) && existing != directory_of(existing))
    existing = directory_of(existing);
  struct statvfs disk{};
  if (::access((existing + "/").c_str(), W_OK | X_OK) != 0 ||
      ::statvfs(existing.c_str(), &disk) != 0)
    return os::io_error("write to", existing, errno);
  const std::uint64_t room = std::uint64_t{disk.f_bavail} * disk.f_frsize;
  if (bytes_ <= room) return {};
  return fail(fmt::format("{} needs {}, and the disk has only {} left", path_, size_text(bytes_),
                          size_text(room)));
}

Result<> DirectoryTarget::open() {
  const std::string& directory = options_.directory;
  if (files_.exists(directory)) {
    TRY_DO(check_names());
  } else if (!options_.is_dry) {
    TRY_DO(files_.make_directories(directory));
    give_to_owner_of(directory + "/..", directory);
  }
  if (const std::string server = server_working_in(files_, directory); !server.empty())
    return fail(fmt::format("a server is running in {} (process {})", directory, server));
  // A lock file that this program made could belong to another user than the server.
  if (files_.exists(path_ + ".lock")) {
    TRY_IN(lock_, files_.lock(path_ + ".lock"), "a server seems to be running in " + directory);
  }
  encoder_.begin({.created_unix_seconds = env_.unix_ms() / 1000});
  if (options_.is_dry) {
    lock_.reset();
    return check_disk();
  }
  TRY(file_, files_.create(temporary_));
  give_to_owner_of(directory, temporary_);
  return {};
}

Result<> DirectoryTarget::write_chunk() {
  encoder_.take(chunk_);
  bytes_ += chunk_.size();
  return options_.is_dry ? Result<>() : file_->write_all(chunk_);
}

Result<> DirectoryTarget::add_key(unsigned database, const store::Entry& entry, UnixMs expiry) {
  if (std::exchange(database_, database) != database) encoder_.select_db(database);
  highest_database_ = std::max(highest_database_, database);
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

Result<> DirectoryTarget::add_indexes(unsigned database, const search::Catalog& catalog) {
  encoder_.aux(persist::aux_of_indexes(database), catalog.encode());
  return {};
}

Result<> DirectoryTarget::add_graph_field(Bytes name, Bytes value) {
  encoder_.aux(name, value);
  return encoder_.size() >= kRdbChunkBytes ? write_chunk() : Result<>();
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
  constexpr unsigned kDefaultDatabases = 16;
  if (highest_database_ >= kDefaultDatabases)
    console_.say(
        fmt::format("the server needs the setting 'databases {}' or more", highest_database_ + 1));
  encoder_.end();
  TRY_DO(write_chunk());
  if (options_.is_dry) return check_disk();
  if (version_ != persist::kRdbVersionWritten) TRY_DO(raise_version());
  TRY_DO(file_->sync());
  TRY_DO(files_.rename(temporary_, path_));
  file_.reset();
  TRY_DO(files_.sync_directory(options_.directory));
  TRY_DO(persist::declare_restore(files_, path_, env_.unix_ms()));
  give_to_owner_of(options_.directory, persist::declaration_of(path_));
  console_.say(persist::declaration_of(name_) +
               " declares the restore, so if this server belongs to a stopped group, these data "
               "will replace those of the whole group");
  return {};
}

}  // namespace banyan::backup
