// Errand: drives one Coordinator on an event loop. A server and a proxy derive from it, and supply
// their shards and the way in which these are asked.
//
// Invariants   Pending replies and timers hold the object, so it ends with the last of them.
// Threads      The loop's thread.
#pragma once

#include "base/env.h"
#include "search/coordinator/coordinator.h"
#include "search/coordinator/turns.h"

namespace banyan::search {

class Errand : public std::enable_shared_from_this<Errand> {
 public:
  Errand(const Errand&) = delete;
  Errand& operator=(const Errand&) = delete;
  virtual ~Errand() = default;

  // Requires that a shared_ptr owns the object.
  void start() {
    within_owner([this] { go_on(coordinator_.first_step()); });
  }

 protected:
  using OnReply = std::move_only_function<void(const Result<resp::Value>&)>;

  // With `turns`, each round waits for one.
  Errand(Loop& loop, Words command, Coordinator::Settings settings, Turns* turns = nullptr)
      : loop_(loop),
        turns_(turns),
        coordinator_(std::move(command), std::move(settings), loop.now(), loop.unix_ms()) {}

  // Runs each step, so that a driver can take the locks that the other functions need.
  virtual void within_owner(const std::function<void()>& step) { step(); }
  virtual Layout find_layout() = 0;
  // `shard` is a position in the last layout. The callback must not run inside this call.
  virtual void send(std::size_t shard, const Words& words, Duration patience, OnReply on_reply) = 0;
  virtual void answer(Coordinator& coordinator) = 0;

 private:
  void go_on(Coordinator::Next next);
  void begin_round();
  void ask_shards();
  void on_reply(std::size_t shard, const Result<resp::Value>& reply);

  Loop& loop_;
  Turns* const turns_;
  Turns::Turn turn_;
  Coordinator coordinator_;
  std::size_t awaited_ = 0;
};

}  // namespace banyan::search
