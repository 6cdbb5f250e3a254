#include "net/delivery.h"

#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

namespace banyan::net {

// A Unix socket has no TCP_INFO, and puts its output directly into the peer's queue.
bool finish_sending(Stream& stream) {
  const int fd = stream.descriptor();
  tcp_info info{};
  socklen_t size = sizeof info;
  int unacknowledged = 0;
  if (::getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) != 0 || info.tcpi_state == TCP_CLOSE ||
      ::ioctl(fd, SIOCOUTQ, &unacknowledged) != 0)
    return true;
  const bool has_sent_end = info.tcpi_state != TCP_ESTABLISHED && info.tcpi_state != TCP_CLOSE_WAIT;
  if (unacknowledged <= (has_sent_end ? 1 : 0)) return true;  // the end counts as one byte
  // TLS still has to send its own end, which it does when the stream is closed.
  if (!has_sent_end && !stream.is_encrypted()) ::shutdown(fd, SHUT_WR);
  return false;
}

}  // namespace banyan::net
