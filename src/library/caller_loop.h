// CallerLoop: an event loop that the threads of the callers run, one at a time, turn by turn.
//
// Invariants   Everything but post() and the wait of a turn happens under one mutex, the owner's.
//              now() is the time of refresh() or of the last turn.
// Threads      As above; post(): any.
// Failure      As net::EpollLoop. offload() runs its work at once.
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
  // Runs what is due, once; with `waits`, first waits until something is. `lock` is open meanwhile.
  void turn(std::unique_lock<std::mutex>& lock, bool waits);
  bool is_waiting() const { return is_waiting_; }
  Instant last_turn() const { return last_turn_; }
  // Has the owner of `stream` read, and waits for input some milliseconds at most. `lock` stays
  // closed. Requires: not encrypted.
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
  void stop() override { mailbox_.wake(); }  // of a turn that waits

  net::Poller& poller() override { return poller_; }
  net::Resolver& resolver() override;
  net::Tls& tls() override { return tls_; }
  void on_socket_opened(int socket) override { register_socket(socket); }
  void on_socket_closing(int socket) override { retire_socket(socket); }

 private:
  net::Tls tls_;
  net::Poller poller_;  // outlives what follows: tasks may own streams
  net::Mailbox mailbox_;
  net::Timers timers_;
  Instant now_, last_turn_{};
  bool is_waiting_ = false;
  std::optional<Instant> wakes_at_;
  std::unique_ptr<net::Resolver> resolver_;  // it has a thread: made for the first name
};

}  // namespace banyan::library
