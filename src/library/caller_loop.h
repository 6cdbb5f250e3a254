// CallerLoop: an event loop that is run by the callers' threads, one thread at a time.
//
// Invariants   Everything except post() and the wait within a turn happens under the owner's mutex.
//              now() returns the time of the last refresh() or turn.
// Threads      See above. Any thread may call post().
// Failure      The same as for net::EpollLoop. offload() runs its work immediately.
#pragma once

#include <memory>
#include <mutex>

#include "library/forks.h"
#include "net/mailbox.h"
#include "net/poller.h"
#include "net/polling_loop.h"
#include "net/resolver.h"
#include "net/timers.h"
#include "net/tls.h"

namespace banyan::library {

class CallerLoop final : public net::PollingLoop {
 public:
  CallerLoop();
  ~CallerLoop() override;

  void refresh();
  // Runs everything that is due, once. With `waits`, it first waits until something is due. `lock`
  // is released while it polls.
  void turn(std::unique_lock<std::mutex>& lock, bool waits);
  bool is_waiting() const { return is_waiting_; }
  Instant last_turn() const { return last_turn_; }
  // Makes the owner of `stream` read from it, waiting at most a few milliseconds for input. The
  // lock stays held. The stream must not be encrypted.
  void read_and_wait(Stream& stream);

  Instant now() const override { return now_; }
  Instant precise_now() const override;
  UnixMs unix_ms() const override;
  TimerId call_at(Instant when, Task task) override;
  void cancel(TimerId timer) override { timers_.cancel(timer); }
  void post(Task task) override { mailbox_.post(std::move(task)); }
  void offload(Task work, Task done) override;
  void set_turn_hook(std::move_only_function<bool()>) override {}
  Result<std::unique_ptr<Listener>> listen(const Address&, ListenOptions, OnAccept) override;
  std::unique_ptr<Stream> connect(const Address& to, StreamHandler& handler,
                                  const ConnectOptions& options) override;
  void hang(Duration) override {}
  void stop() override { mailbox_.wake(); }  // wakes a turn that is waiting

  net::Poller& poller() override { return poller_; }
  net::Resolver& resolver() override;
  net::Tls& tls() override { return tls_; }
  void on_socket_opened(int socket) override { register_socket(socket); }
  void on_socket_closing(int socket) override { retire_socket(socket); }

 private:
  net::Tls tls_;
  net::Poller poller_;  // outlives the members below, because tasks may own streams
  net::Mailbox mailbox_;
  net::Timers timers_;
  Instant now_, last_turn_{};
  bool is_waiting_ = false;
  std::optional<Instant> wakes_at_;
  // It has a thread, so it is created only when the first host name is resolved.
  std::unique_ptr<net::Resolver> resolver_;
};

}  // namespace banyan::library
