#include "os/daemon.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <syslog.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <cstring>

#include "os/descriptor.h"

namespace banyan::os {

Result<> detach() {
  const pid_t child = ::fork();
  if (child < 0) return io_error("fork", errno);
  if (child > 0) ::_exit(0);
  ::setsid();
  const Descriptor null(::open("/dev/null", O_RDWR | O_CLOEXEC));
  if (!null.is_open()) return io_error("open", "/dev/null", errno);
  for (const int standard : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
    ::dup2(null.get(), standard);
  return {};
}

bool has_notify_socket() { return std::getenv("NOTIFY_SOCKET") != nullptr; }

Notified notify_supervisor(Bytes state) {
  const char* name = std::getenv("NOTIFY_SOCKET");
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const std::size_t length = name == nullptr ? 0 : std::strlen(name);
  if (length < 2 || length >= sizeof address.sun_path) return Notified::no;
  std::memcpy(address.sun_path, name, length);
  if (name[0] == '@') address.sun_path[0] = '\0';  // not a file, but a name of the kernel's
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + length);
  const Descriptor socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (socket.is_open() &&
      ::sendto(socket.get(), state.data(), state.size(), MSG_NOSIGNAL | MSG_DONTWAIT,
               reinterpret_cast<const sockaddr*>(&address), size) >= 0)
    return Notified::yes;
  const bool passes = errno == EAGAIN || errno == ENOBUFS || errno == EINTR || errno == EMFILE;
  return passes ? Notified::try_again : Notified::no;
}

bool has_upstart_job() { return std::getenv("UPSTART_JOB") != nullptr; }

void stop_for_upstart() { ::raise(SIGSTOP); }

DescriptorLimit raise_descriptor_limit(std::uint64_t wanted) {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0)
    return {.before = 1024, .now = 1024, .error = error_text(errno)};
  DescriptorLimit result{.before = limit.rlim_cur, .now = limit.rlim_cur, .error = {}};
  if (limit.rlim_cur >= wanted) return result;
  const rlimit all{.rlim_cur = wanted, .rlim_max = std::max<rlim_t>(limit.rlim_max, wanted)};
  if (::setrlimit(RLIMIT_NOFILE, &all) == 0) {
    result.now = wanted;
    return result;
  }
  result.error = error_text(errno);
  const rlimit allowed{.rlim_cur = std::min<rlim_t>(limit.rlim_max, wanted),
                       .rlim_max = limit.rlim_max};
  if (::setrlimit(RLIMIT_NOFILE, &allowed) == 0) result.now = allowed.rlim_cur;
  return result;
}

void reserve_descriptors(std::uint64_t count) {
  constexpr std::uint64_t kCountMax = 1 << 20;  // 8 MB of the kernel's memory
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  const std::uint64_t allowed = raise_descriptor_limit(std::min(count, kCountMax)).now;
  const auto last = static_cast<int>(std::min({count, kCountMax, allowed})) - 1;
  const Descriptor any(::open("/", O_PATH | O_CLOEXEC));
  const Descriptor highest(::fcntl(any.get(), F_DUPFD_CLOEXEC, last));
  (void)::setrlimit(RLIMIT_NOFILE, &limit);
}

SystemLog::SystemLog(std::string identity, int local_facility) : identity_(std::move(identity)) {
  const int facility = local_facility < 0 ? LOG_USER : LOG_LOCAL0 + (local_facility << 3);
  ::openlog(identity_.c_str(), LOG_PID | LOG_NDELAY | LOG_NOWAIT, facility);
}

SystemLog::~SystemLog() { ::closelog(); }

void SystemLog::write(Priority priority, Bytes text) {
  constexpr int kPriorities[] = {LOG_WARNING, LOG_NOTICE, LOG_INFO, LOG_DEBUG};
  ::syslog(kPriorities[static_cast<int>(priority)], "%.*s", static_cast<int>(text.size()),
           text.data());
}

}  // namespace banyan::os
