// Poller: keeps the Board up to date. It surveys the deployment, asks the servers for the latency
// of their commands, and refreshes the Board once a second.
//
// Threads   The event loop's thread.
#pragma once

#include "operations/surveyor.h"
#include "programs/dashboard/core/board.h"
#include "programs/dashboard/core/operations.h"

namespace banyan::dashboard {

class Poller {
 public:
  // `on_events` is called once a second with the result of Board::refresh().
  using OnEvents = std::move_only_function<void(const std::string& events)>;
  Poller(Loop& loop, client::Deployment deployment, Board& board, OnEvents on_events);
  ~Poller() { loop_.cancel(timer_); }
  Poller(const Poller&) = delete;
  Poller& operator=(const Poller&) = delete;

 private:
  void tick();

  Loop& loop_;
  Board& board_;
  OnEvents on_events_;
  Surveyor surveyor_;
  UnixMs ticked_ = loop_.unix_ms();  // by the wall clock, which also runs while a machine sleeps
  TimerId timer_ = TimerId::none;
};

}  // namespace banyan::dashboard
