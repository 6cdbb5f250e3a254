#include "os/log_writer.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cerrno>
#include <utility>

#include "base/check.h"

namespace banyan::os {

LogWriter::LogWriter(mode_t permissions)
    : permissions_(permissions), log_(::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3)) {
  // A daemon may have been started with its standard output closed.
  if (!log_.is_open()) log_ = Descriptor(::open("/dev/null", O_WRONLY | O_CLOEXEC));
  CHECK(log_.is_open());
}

void LogWriter::write(Bytes line) {
  const std::lock_guard lock(mutex_);
  if (!path_.empty() && !is_current()) (void)open();
  (void)append(line);
}

Result<> LogWriter::write_or_fail(Bytes line) {
  const std::lock_guard lock(mutex_);
  if (!path_.empty() && !is_current()) TRY_DO(open());
  return append(line);
}

Result<> LogWriter::append(Bytes line) {
  const std::string after_part = ends_in_part_ ? '\n' + std::string(line) : std::string();
  if (ends_in_part_) line = after_part;
  const std::size_t size = line.size();
  while (!line.empty()) {
    const ssize_t count = ::write(log_.get(), line.data(), line.size());
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) break;
    line.remove_prefix(static_cast<std::size_t>(count));
  }
  if (line.size() != size) ends_in_part_ = !line.empty();
  if (!line.empty()) return io_error("write", path_, errno);
  return {};
}

bool LogWriter::is_current() const {
  struct stat named;
  return ::stat(path_.c_str(), &named) == 0 && named.st_dev == device_ && named.st_ino == inode_;
}

Result<> LogWriter::open() {
  const Descriptor file(
      ::open(path_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, permissions_));
  struct stat opened;
  if (!file.is_open() || ::fstat(file.get(), &opened) != 0 ||
      ::dup3(file.get(), log_.get(), O_CLOEXEC) < 0)
    return io_error("open", path_, errno);
  device_ = opened.st_dev;
  inode_ = opened.st_ino;
  permissions_ = opened.st_mode & 0777;
  ends_in_part_ = false;
  return {};
}

Result<> LogWriter::set_file(const std::string& path) {
  const std::lock_guard lock(mutex_);
  const std::string before = std::exchange(path_, path);
  if (path.empty()) {
    if (::dup3(STDOUT_FILENO, log_.get(), O_CLOEXEC) >= 0) return {};
    path_ = before;
    return io_error("open", "standard output", errno);
  }
  Result<> opened = open();
  if (!opened) path_ = before;
  return opened;
}

}  // namespace banyan::os
