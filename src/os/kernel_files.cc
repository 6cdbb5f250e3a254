#include "os/kernel_files.h"

#include <fcntl.h>
#include <linux/limits.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <limits>
#include <system_error>

#include "os/descriptor.h"
#include "os/scratch_file.h"

namespace banyan::os {
namespace {

// For files that may hold data or passwords.
constexpr mode_t kPrivate = 0640;
constexpr auto kUnchanged = static_cast<uid_t>(-1);  // to chown; also for groups

// A position or size as the kernel wants it; larger ones make the call fail with EINVAL.
off_t to_offset(std::uint64_t value) {
  constexpr auto kMax = static_cast<std::uint64_t>(std::numeric_limits<off_t>::max());
  return value <= kMax ? static_cast<off_t>(value) : -1;
}

template <class Call>
auto retry_interrupted(Call call) {
  while (true) {
    const auto result = call();
    if (result != -1 || errno != EINTR) return result;
  }
}

class KernelFile final : public File {
 public:
  KernelFile(Descriptor descriptor, std::string path)
      : descriptor_(std::move(descriptor)), path_(std::move(path)) {}

  Result<std::size_t> read(char* to, std::size_t room) override {
    const ssize_t count = retry_interrupted([&] { return ::read(fd(), to, room); });
    if (count < 0) return io_error("read", path_, errno);
    return static_cast<std::size_t>(count);
  }

  Result<> write_all(Bytes data) override {
    while (!data.empty()) {
      const ssize_t count =
          retry_interrupted([&] { return ::write(fd(), data.data(), data.size()); });
      if (count < 0) return io_error("write", path_, errno);
      data.remove_prefix(static_cast<std::size_t>(count));
    }
    return {};
  }

  Result<> sync() override {
    // fdatasync writes the size too; what it leaves out is the times.
    if (retry_interrupted([&] { return ::fdatasync(fd()); }) != 0)
      return io_error("fdatasync", path_, errno);
    return {};
  }

  Result<std::uint64_t> size() override {
    struct stat status;
    if (::fstat(fd(), &status) != 0) return io_error("stat", path_, errno);
    return static_cast<std::uint64_t>(status.st_size);
  }

  Result<> truncate(std::uint64_t size) override {
    const off_t end = to_offset(size);
    if (retry_interrupted([&] { return ::ftruncate(fd(), end); }) != 0)
      return io_error("truncate", path_, errno);
    // A position left beyond the end would make the next write leave zeros in between.
    if (const off_t position = ::lseek(fd(), 0, SEEK_CUR); position > end) return seek(size);
    return {};
  }

  Result<> seek(std::uint64_t position) override {
    if (::lseek(fd(), to_offset(position), SEEK_SET) < 0) return io_error("seek", path_, errno);
    return {};
  }

 private:
  int fd() const { return descriptor_.get(); }

  Descriptor descriptor_;
  std::string path_;
};

Result<std::unique_ptr<File>> open_file(std::string_view operation, const std::string& path,
                                        int flags, mode_t permissions = kPrivate) {
  Descriptor descriptor(
      retry_interrupted([&] { return ::open(path.c_str(), flags | O_CLOEXEC, permissions); }));
  if (!descriptor.is_open()) return io_error(operation, path, errno);
  return std::make_unique<KernelFile>(std::move(descriptor), path);
}

// On an SMB share, a lock forbids access to the bytes that it covers, and flock() covers them all.
// So the mark of a file in use is a lock on one byte far behind its end.
bool take_mark(int fd) {
  struct flock range{};
  range.l_type = F_WRLCK;
  range.l_whence = SEEK_SET;
  range.l_start = off_t{1} << 62;
  range.l_len = 1;
  return ::fcntl(fd, F_OFD_SETLK, &range) == 0;
}

bool lock_as_used(int fd) {
  struct stat status;
  return take_mark(fd) && ::fstat(fd, &status) == 0 && status.st_nlink > 0;
}

void copy_access_list(const std::string& from, const std::string& to) {
  constexpr const char* kName = "system.posix_acl_access";
  std::string list(XATTR_SIZE_MAX, '\0');
  const ssize_t size = ::getxattr(from.c_str(), kName, list.data(), list.size());
  if (size > 0) ::setxattr(to.c_str(), kName, list.data(), static_cast<std::size_t>(size), 0);
}

// The line "mnt_id: ..."; empty where the kernel does not tell.
std::string mount_of(const std::string& path) {
  const Descriptor file(::open(path.c_str(), O_PATH | O_CLOEXEC));
  std::ifstream facts("/proc/self/fdinfo/" + std::to_string(file.get()));
  for (std::string line; std::getline(facts, line);)
    if (line.starts_with("mnt_id:")) return line;
  return {};
}

bool is_mount_point(const std::string& path, const std::string& directory) {
  struct statx facts;
  if (::statx(AT_FDCWD, path.c_str(), 0, 0, &facts) == 0 &&
      (facts.stx_attributes_mask & STATX_ATTR_MOUNT_ROOT) != 0)
    return (facts.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
  const std::string mount = mount_of(path), around = mount_of(directory);  // before Linux 5.8
  return mount != around && !mount.empty() && !around.empty();
}

// By rename: not a file that is a mount of its own, or in a directory that we may not write to.
bool can_be_replaced(const std::string& path, const struct stat& file) {
  const std::string directory = directory_of(path);
  if (::faccessat(AT_FDCWD, directory.c_str(), W_OK | X_OK, AT_EACCESS) != 0)
    return errno != EACCES && errno != EPERM && errno != EROFS;
  struct stat parent;
  const uid_t user = ::geteuid();
  const bool is_anothers = ::stat(directory.c_str(), &parent) == 0 &&
                           (parent.st_mode & S_ISVTX) != 0 && user != 0 && user != file.st_uid &&
                           user != parent.st_uid;
  return !is_anothers && !is_mount_point(path, directory);
}

}  // namespace

Result<std::unique_ptr<File>> KernelFiles::open_read(const std::string& path) {
  return open_file("open", path, O_RDONLY);
}

Result<std::unique_ptr<File>> KernelFiles::create(const std::string& path) {
  constexpr int kTriesMax = 3;
  for (int tries = 1;; ++tries) {
    Descriptor descriptor(retry_interrupted(
        [&] { return ::open(path.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, kPrivate); }));
    if (!descriptor.is_open()) return io_error("create", path, errno);
    // remove_if_abandoned() may have found it before it was locked. Not every file system has
    // locks.
    if (lock_as_used(descriptor.get()) || tries == kTriesMax)
      return std::make_unique<KernelFile>(std::move(descriptor), path);
  }
}

Result<std::unique_ptr<File>> create_public(const std::string& path) {
  return open_file("create", path, O_RDWR | O_CREAT | O_TRUNC, 0644);
}

bool remove_if_abandoned(const std::string& path) {
  const Descriptor file(::open(path.c_str(), O_RDWR | O_CLOEXEC | O_NOFOLLOW));
  return file.is_open() && take_mark(file.get()) && ::unlink(path.c_str()) == 0;
}

Result<std::unique_ptr<File>> KernelFiles::open_append(const std::string& path) {
  // A pipe that was opened for reading as well would never tell that its reader has gone.
  struct stat status;
  const bool is_pipe = ::stat(path.c_str(), &status) == 0 && S_ISFIFO(status.st_mode);
  return open_file("open", path, (is_pipe ? O_WRONLY : O_RDWR) | O_CREAT | O_APPEND);
}

Result<std::unique_ptr<File>> KernelFiles::open_update(const std::string& path) {
  return open_file("open", path, O_RDWR);
}

Result<std::unique_ptr<File>> KernelFiles::lock(const std::string& path) {
  Descriptor descriptor(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, kPrivate));
  if (!descriptor.is_open()) return io_error("lock", path, errno);
  // Not every file system has locks.
  if (::flock(descriptor.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
    return fail(Errc::io, io_error("lock", path, errno).error().describe(),
                {ErrorKind::lock_is_held});
  return std::make_unique<KernelFile>(std::move(descriptor), path);
}

bool KernelFiles::exists(const std::string& path) {
  struct stat status;
  return ::lstat(path.c_str(), &status) == 0 || (errno != ENOENT && errno != ENOTDIR);
}

Result<UnixMs> KernelFiles::modified(const std::string& path) {
  struct stat status;
  if (::stat(path.c_str(), &status) != 0) return io_error("stat", path, errno);
  return UnixMs{status.st_mtim.tv_sec} * 1000 + status.st_mtim.tv_nsec / 1'000'000;
}

Result<> KernelFiles::rename(const std::string& from, const std::string& to) {
  if (::rename(from.c_str(), to.c_str()) != 0) return io_error("rename", from + " to " + to, errno);
  return {};
}

Result<> KernelFiles::remove(const std::string& path) {
  if (::unlink(path.c_str()) != 0) return io_error("remove", path, errno);
  return {};
}

std::string KernelFiles::follow_links(const std::string& path) {
  constexpr int kLinksMax = 40;  // as the kernel follows
  std::filesystem::path end = path;
  std::error_code error;
  for (int i = 0; i < kLinksMax; ++i) {
    const std::filesystem::path next = std::filesystem::read_symlink(end, error);
    if (error) return end.string();
    end = end.parent_path() / next;
  }
  return path;
}

bool KernelFiles::copy_access(const std::string& from, const std::string& to) {
  struct stat old, made;
  if (::stat(from.c_str(), &old) != 0) return true;
  if (::stat(to.c_str(), &made) == 0) {
    const bool has_group =
        old.st_gid == made.st_gid || ::chown(to.c_str(), kUnchanged, old.st_gid) == 0;
    if (old.st_uid != made.st_uid) (void)!::chown(to.c_str(), old.st_uid, kUnchanged);
    // What the old group may do is not for another one.
    ::chmod(to.c_str(), old.st_mode & (has_group ? 07777 : 07707));
    if (has_group) copy_access_list(from, to);
  }
  return can_be_replaced(from, old);
}

Result<> KernelFiles::make_directories(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (error) return io_error("make directory", path, error.value());
  return {};
}

Result<std::vector<std::string>> KernelFiles::list(const std::string& directory) {
  std::error_code error;
  std::vector<std::string> names;
  for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error))
    names.push_back(entry->path().filename().string());
  if (error) return io_error("list", directory, error.value());
  std::sort(names.begin(), names.end());
  return names;
}

Result<> KernelFiles::sync_directory(const std::string& path) {
  const Descriptor directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory.is_open()) return io_error("open", path, errno);
  // EINVAL: a file system that has no sync of directories; there is nothing more to be had from it.
  if (retry_interrupted([&] { return ::fsync(directory.get()); }) != 0 && errno != EINVAL)
    return io_error("fsync", path, errno);
  return {};
}

Result<std::string> KernelFiles::working_directory() {
  std::error_code error;
  std::string path = std::filesystem::current_path(error).string();
  if (error) return io_error("working directory", error.value());
  return path;
}

Result<std::unique_ptr<ScratchFile>> KernelFiles::create_scratch(const std::string& directory,
                                                                 std::uint64_t expected_bytes) {
  return create_scratch_file(directory, expected_bytes);
}

DiskSpace KernelFiles::disk_space(const std::string& directory) {
  struct statfs system{};
  if (::statfs(directory.c_str(), &system) != 0 || ::access(directory.c_str(), W_OK) != 0 ||
      system.f_type == TMPFS_MAGIC || system.f_type == RAMFS_MAGIC)
    return {};
  const auto unit = static_cast<std::uint64_t>(system.f_frsize);
  return {.size = system.f_blocks * unit, .free = system.f_bavail * unit};
}

Result<> KernelFiles::change_directory(const std::string& path) {
  if (::chdir(path.c_str()) != 0) return io_error("change directory to", path, errno);
  return {};
}

}  // namespace banyan::os
