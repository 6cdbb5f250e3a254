#include "net/epoll_loop.h"

#include <algorithm>
#include <thread>

#include "base/check.h"
#include "net/kernel_listener.h"
#include "net/kernel_stream.h"
#include "net/tls_stream.h"
#include "os/process.h"

namespace banyan::net {

EpollLoop::EpollLoop(Resolver& resolver, Tls& tls) : resolver_(resolver), tls_(tls) {
  // No source: the event only ends the wait.
  CHECK(poller_.watch(SourceId::none, mailbox_.descriptor(), 0, EPOLLIN | EPOLLET) == 0);
}

EpollLoop::~EpollLoop() {
  drain_background();
  while (drop_mail()) {
  }
}

void EpollLoop::run() {
  now_ = os::monotonic_now();
  is_running_ = true;
  while (!is_stopping_.load(std::memory_order_acquire)) turn();
  is_running_ = false;
}

void EpollLoop::turn() {
  const std::optional<Instant> next = timers_.next();
  const bool sleeps = !has_more_ && (!next || *next > now_) && mailbox_.begin_sleep();
  poller_.wait(sleeps ? Poller::Wait::yes : Poller::Wait::no, next);
  if (sleeps) mailbox_.end_sleep();
  now_ = os::monotonic_now();

  poller_.dispatch();
  mailbox_.run_all();
  timers_.run_due(now_);
  has_more_ = hook_ && hook_();
  disk_reads_.submit();
}

Instant EpollLoop::now() const { return is_running_ ? now_ : os::monotonic_now(); }
UnixMs EpollLoop::unix_ms() const { return os::unix_ms_now(); }
Instant EpollLoop::precise_now() const { return os::monotonic_now(); }

void EpollLoop::offload(Task work, Task done) {
  background_.add([this, work = std::move(work), done = std::move(done)]() mutable {
    work();
    work = nullptr;  // what it holds is freed here, before `done` is told
    if (done) post(std::move(done));
  });
}

Result<std::unique_ptr<Listener>> EpollLoop::listen(const Address& at, ListenOptions options,
                                                    OnAccept on_accept) {
  return KernelListener::open(*this, listening_, at, std::move(options), std::move(on_accept));
}

std::unique_ptr<Stream> EpollLoop::connect(const Address& to, StreamHandler& handler,
                                           const ConnectOptions& options) {
  if (options.is_encrypted) return std::make_unique<TlsStream>(*this, handler, to, options.source);
  return std::make_unique<KernelStream>(*this, handler, to, options.source);
}

void EpollLoop::hang(Duration length) {
  std::this_thread::sleep_for(length);
  if (is_running_) now_ = os::monotonic_now();
}

void EpollLoop::stop() {
  is_stopping_.store(true, std::memory_order_release);
  mailbox_.wake();
}

}  // namespace banyan::net
