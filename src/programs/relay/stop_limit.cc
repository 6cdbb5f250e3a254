#include "programs/relay/stop_limit.h"

#include <poll.h>
#include <unistd.h>

#include <csignal>

#include "base/bytes.h"

namespace banyan::relay {
namespace {

constexpr unsigned kStopSecondsMax = 10;

void give_up_stopping(int) {
  constexpr Bytes kLine =
      "banyan-relay: the target has not accepted the last changes within 10 seconds; the next "
      "start resumes from the last recorded position\n";
  // Standard error may be the same pipe as the target. If that pipe is full, a write would block.
  pollfd log{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
  if (::poll(&log, 1, 0) == 1) (void)!::write(STDERR_FILENO, kLine.data(), kLine.size());
  ::_exit(1);
}

}  // namespace

void limit_time_to_stop() {
  if (std::signal(SIGALRM, &give_up_stopping) != &give_up_stopping) ::alarm(kStopSecondsMax);
}

}  // namespace banyan::relay
