#include "library/caller_loop.h"

#include <utility>

#include "base/check.h"
#include "net/kernel_stream.h"
#include "net/tls_stream.h"
#include "os/process.h"

namespace banyan::library {
namespace {

constexpr Duration kReadTime = 1ms;  // the kernel rounds it up

}  // namespace

CallerLoop::CallerLoop() : now_(os::monotonic_now()) {
  CHECK(poller_.watch(net::SourceId::none, mailbox_.descriptor(), 0, EPOLLIN | EPOLLET) == 0);
}

CallerLoop::~CallerLoop() {
  resolver_.reset();
  while (mailbox_.drop_all()) {
  }
}

void CallerLoop::refresh() { now_ = os::monotonic_now(); }
Instant CallerLoop::precise_now() const { return os::monotonic_now(); }
UnixMs CallerLoop::unix_ms() const { return os::unix_ms_now(); }

void CallerLoop::turn(std::unique_lock<std::mutex>& lock, bool waits) {
  const std::optional<Instant> next = timers_.next();
  const bool sleeps = waits && (!next || *next > now_) && mailbox_.begin_sleep();
  const auto wait = poller_.prepare(sleeps ? net::Poller::Wait::yes : net::Poller::Wait::no, next);
  wakes_at_ = next;
  is_waiting_ = sleeps;
  lock.unlock();
  poller_.poll(wait);
  lock.lock();
  is_waiting_ = false;
  if (sleeps) mailbox_.end_sleep();
  refresh();
  last_turn_ = now_;
  poller_.dispatch();
  mailbox_.run_all();
  timers_.run_due(now_);
}

void CallerLoop::read_and_wait(Stream& stream) {
  static_cast<net::KernelStream&>(stream).read_and_wait(kReadTime);
}

// Another thread may be waiting in turn() with a later deadline, and must then be woken.
TimerId CallerLoop::call_at(Instant when, Task task) {
  if (is_waiting_ && (!wakes_at_ || when < *wakes_at_)) {
    wakes_at_ = when;
    mailbox_.wake();
  }
  return timers_.add(when, std::move(task));
}

void CallerLoop::offload(Task work, Task done) {
  work();
  if (done) post(std::move(done));
}

Result<std::unique_ptr<Listener>> CallerLoop::listen(const Address&, ListenOptions, OnAccept) {
  return fail("a client cannot listen for connections");
}

std::unique_ptr<Stream> CallerLoop::connect(const Address& to, StreamHandler& handler,
                                            const ConnectOptions& options) {
  if (options.is_encrypted)
    return std::make_unique<net::TlsStream>(*this, handler, to, options.source);
  return std::make_unique<net::KernelStream>(*this, handler, to, options.source);
}

net::Resolver& CallerLoop::resolver() {
  if (resolver_ == nullptr) resolver_ = std::make_unique<net::Resolver>();
  return *resolver_;
}

}  // namespace banyan::library
