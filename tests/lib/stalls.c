// A library for LD_PRELOAD that treats a program as a busy machine does: now and then a thread that
// could run has to wait, for up to STALLS_MS milliseconds. A thread spends at most a tenth of its
// time so. tests/run.py --stalls uses it to expose tests that depend on who is faster.
#define _GNU_SOURCE
#include <errno.h>
#include <poll.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

enum { kBurst = 6 };  // a thread that has been idle may have so many longest stalls in a row

static int64_t longest_us;
static __thread int64_t paid_until_us;
static __thread unsigned seed;

__attribute__((constructor)) static void read_setting(void) {
  const char* const text = getenv("STALLS_MS");
  longest_us = text ? atoll(text) * 1000 : 0;
}

static void stall_sometimes(void) {
  const int error = errno;
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  const int64_t now_us = now.tv_sec * 1000000 + now.tv_nsec / 1000;
  if (seed == 0) seed = (unsigned)now.tv_nsec;
  if (paid_until_us < now_us) paid_until_us = now_us;
  const int may_stall = paid_until_us - now_us < 10 * kBurst * longest_us;
  if (may_stall && rand_r(&seed) % 5 == 0) {
    const int64_t length_us = rand_r(&seed) % longest_us;
    paid_until_us += 10 * length_us;
    usleep((useconds_t)length_us);
  }
  errno = error;
}

// Servers wait with epoll_wait. Python calls poll before each use of a socket that has a timeout.
int epoll_wait(int epoll, struct epoll_event* events, int size, int timeout_ms) {
  struct pollfd ready = {epoll, POLLIN, 0};
  const int count = poll(&ready, 1, timeout_ms);
  return count > 0 ? epoll_pwait(epoll, events, size, 0, NULL) : count;
}

int poll(struct pollfd* files, nfds_t size, int timeout_ms) {
  const struct timespec limit = {timeout_ms / 1000, timeout_ms % 1000 * 1000000};
  const int count = ppoll(files, size, timeout_ms < 0 ? NULL : &limit, NULL);
  if (count > 0) stall_sometimes();
  return count;
}
