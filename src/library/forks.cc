#include "library/forks.h"

#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <mutex>
#include <vector>

namespace banyan::library {
namespace {

std::atomic<unsigned> forks = 0;

struct OpenSockets {
  std::mutex mutex;  // held across fork()
  std::vector<int> all;
};

// The list is never destroyed, because a static Client may close its sockets at the very end.
OpenSockets& open_sockets() {
  static auto* const sockets = new OpenSockets;
  return *sockets;
}

void begin_child() {
  forks.fetch_add(1);
  OpenSockets& sockets = open_sockets();
  for (const int socket : sockets.all) ::close(socket);
  sockets.all.clear();
  sockets.mutex.unlock();
}

}  // namespace

void watch_forks() {
  static std::once_flag once;
  std::call_once(once, [] {
    ::pthread_atfork([] { open_sockets().mutex.lock(); }, [] { open_sockets().mutex.unlock(); },
                     begin_child);
  });
}

unsigned count_forks() { return forks.load(std::memory_order_relaxed); }

void register_socket(int socket) {
  const std::lock_guard lock(open_sockets().mutex);
  open_sockets().all.push_back(socket);
}

void retire_socket(int socket) {
  const std::lock_guard lock(open_sockets().mutex);
  if (std::erase(open_sockets().all, socket) > 0) ::shutdown(socket, SHUT_RDWR);
}

}  // namespace banyan::library
