#include "programs/relay/pipe_writer.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "base/bytes.h"

namespace banyan::relay {
namespace {

bool is_standard_output(const std::string& path) { return path == "-" || path == "/dev/stdout"; }

}  // namespace

// Standard output may be shared with other programs, so it is never truncated or reopened.
bool PipeWriter::is_for(const std::string& path) {
  struct stat status{};
  return is_standard_output(path) ||
         (::stat(path.c_str(), &status) == 0 && !S_ISREG(status.st_mode));
}

Result<> PipeWriter::open() {
  pipe_ = os::Descriptor(is_standard_output(path_)
                             ? ::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0)
                             : ::open(path_.c_str(), O_WRONLY | O_NOCTTY | O_CLOEXEC));
  struct stat status{};
  if (!pipe_.is_open() || ::fstat(pipe_.get(), &status) != 0)
    return os::io_error("open", name(), errno);
  if (S_ISFIFO(status.st_mode)) kind_ = Kind::pipe;
  if (S_ISSOCK(status.st_mode)) kind_ = Kind::socket;
  if (!S_ISREG(status.st_mode)) return {};
  kind_ = Kind::file;
  // Without O_APPEND, a file that was truncated would be filled with zeros up to its former size.
  if (::fcntl(pipe_.get(), F_SETFL, ::fcntl(pipe_.get(), F_GETFL) | O_APPEND) != 0)
    return os::io_error("open", name(), errno);
  return {};
}

Result<> PipeWriter::write(const changes::Lines& lines) {
  if (lines.text.empty()) return wait_for(0, 0);
  for (Bytes rest = lines.text; !rest.empty();) {
    const ssize_t count = ::write(pipe_.get(), rest.data(), rest.size());
    if (count >= 0) {
      rest.remove_prefix(static_cast<std::size_t>(count));
    } else if (errno == EAGAIN) {  // The program that started the relay has made it non-blocking.
      TRY_DO(wait_for(POLLOUT, -1));
    } else if (errno != EINTR) {
      return fail(Errc::io, os::error_text(errno));
    }
  }
  return {};
}

Result<> PipeWriter::sync() {
  if (kind_ == Kind::device) return {};
  if (kind_ == Kind::file)
    return ::fdatasync(pipe_.get()) == 0 ? Result<>() : os::io_error("fdatasync", errno);
  // The kernel has no event for a pipe that becomes empty, so this polls at growing intervals.
  constexpr int kPauseMsMax = 100;
  for (int pause_ms = 1;; pause_ms = std::min(2 * pause_ms, kPauseMsMax)) {
    int unread = 0;
    if (::ioctl(pipe_.get(), kind_ == Kind::pipe ? FIONREAD : TIOCOUTQ, &unread) != 0)
      return os::io_error("ioctl", errno);
    // A socket also becomes empty when its reader closes it, so this checks for that afterwards.
    TRY_DO(wait_for(0, unread == 0 ? 0 : pause_ms));
    if (unread == 0) return {};
  }
}

// Fails as soon as the reader has closed its end.
Result<> PipeWriter::wait_for(short events, int timeout_ms) {
  pollfd watched{.fd = pipe_.get(), .events = events, .revents = 0};
  if (::poll(&watched, 1, timeout_ms) < 0 && errno != EINTR) return os::io_error("poll", errno);
  if ((watched.revents & (POLLERR | POLLHUP)) != 0) return fail(Errc::io, os::error_text(EPIPE));
  return {};
}

}  // namespace banyan::relay
