#include "programs/relay/file_writer.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "os/process.h"

namespace banyan::relay {

Result<> FileWriter::open() {
  os::Descriptor file(::open(path_.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0640));
  if (!file.is_open()) return os::io_error("open", path_, errno);
  file_ = std::move(file);
  size_ = 0;
  is_name_synced_ = false;
  TRY(const struct stat opened, status());
  return drop_half_line(static_cast<std::uint64_t>(opened.st_size));
}

Result<> FileWriter::write(const changes::Lines& lines) {
  if (!has_failed_) {
    recent_.add(lines.text, os::monotonic_now());
    missing_ += lines.text.size();
  }
  Result<> outcome = catch_up();
  has_failed_ = !outcome;
  return outcome;
}

Result<> FileWriter::sync() {
  TRY_DO(catch_up());
  return sync_file();
}

Result<> FileWriter::catch_up() {
  // The time is taken before the file is checked, so that lines age only up to a moment at which
  // the file is known not to have been truncated.
  const Instant now = os::monotonic_now();
  do {
    TRY_DO(follow_rotation());
    if (missing_ > 0) TRY_DO(append_missing());
  } while (missing_ > 0);
  recent_.trim(now);
  return {};
}

Result<> FileWriter::follow_rotation() {
  TRY(const struct stat file, status());
  const auto size = static_cast<std::uint64_t>(file.st_size);
  if (!is_at_path(file)) {
    // The next stored position also covers the lines in the old file, so that file is synced.
    if (file.st_nlink > 0) TRY_DO(sync_file());
    return open();
  }
  if (size >= size_) {
    // If the file is larger than expected, an error may have prevented the removal of a partial
    // line.
    return size == size_ ? Result<>() : drop_half_line(size);
  }
  missing_ = recent_.text().size();
  return drop_half_line(size);
}

// The file may be rotated at any point in this function. Some lines are then still missing.
Result<> FileWriter::append_missing() {
  const Bytes text = recent_.text().substr(recent_.text().size() - missing_);
  std::size_t written = 0;
  int error = 0;
  while (written < text.size() && error == 0) {
    const ssize_t count = ::write(file_.get(), text.data() + written, text.size() - written);
    if (count >= 0) written += static_cast<std::size_t>(count);
    if (count < 0 && errno != EINTR) error = errno;
  }
  TRY(const struct stat file, status());
  const auto size = static_cast<std::uint64_t>(file.st_size);
  if (size < size_ + written) {
    // The file was truncated during the write. These lines are removed again, because they must not
    // precede the older lines that will be repeated.
    missing_ = recent_.text().size();
    TRY_DO(drop_half_line(size - std::min<std::uint64_t>(size, written)));
  } else if (file.st_nlink > 0 || is_at_path(file)) {
    const std::size_t line_end = text.substr(0, written).rfind('\n');
    const std::size_t whole = line_end == Bytes::npos ? 0 : line_end + 1;
    missing_ -= whole;
    size_ = size - (written - whole);
    if (whole < written) TRY_DO(drop_half_line(size));
  }
  return error == 0 ? Result<>() : os::io_error("write", path_, error);
}

// Truncates the file after the last line that ends within its first `end` bytes.
Result<> FileWriter::drop_half_line(std::uint64_t end) {
  constexpr std::uint64_t kPieceBytes = 64UL * 1024;
  std::string piece;
  while (end > 0) {
    const std::uint64_t begin = end - std::min(end, kPieceBytes);
    piece.resize(end - begin);
    const ssize_t count =
        ::pread(file_.get(), piece.data(), piece.size(), static_cast<off_t>(begin));
    if (count < 0) return os::io_error("read", path_, errno);
    piece.resize(static_cast<std::size_t>(count));
    const std::size_t line_end = piece.rfind('\n');
    end = line_end == std::string::npos ? begin : begin + line_end + 1;
    if (line_end != std::string::npos) break;
  }
  TRY(const struct stat file, status());
  if (std::cmp_less(end, file.st_size) && ::ftruncate(file_.get(), static_cast<off_t>(end)) != 0)
    return os::io_error("truncate", path_, errno);
  size_ = end;
  return {};
}

Result<> FileWriter::sync_file() {
  if (::fdatasync(file_.get()) != 0) return os::io_error("fdatasync", path_, errno);
  // Syncing the directory fails if it is unreadable or was moved. That must not stop the output.
  if (!is_name_synced_)
    is_name_synced_ = files_.sync_directory(directory_of(files_.follow_links(path_))).has_value();
  return {};
}

Result<struct stat> FileWriter::status() const {
  struct stat file{};
  if (::fstat(file_.get(), &file) != 0) return os::io_error("stat", path_, errno);
  return file;
}

bool FileWriter::is_at_path(const struct stat& file) const {
  struct stat named{};
  return ::stat(path_.c_str(), &named) == 0 && named.st_dev == file.st_dev &&
         named.st_ino == file.st_ino;
}

}  // namespace banyan::relay
