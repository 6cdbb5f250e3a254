// Turns: limits how many searches of one event loop wait for servers at a time. A search may take
// long, so each needs connections of its own, and without a limit they would use up `maxclients`.
//
// Invariants   Those that wait get their turns in the order of their arrival.
// Threads      The loop's thread. A turn may outlive the object.
#pragma once

#include <list>

#include "base/env.h"

namespace banyan::search {

class Turns {
 public:
  static constexpr std::size_t kAtOnce = 16;
  static constexpr Bytes kRefusal =
      "TRYAGAIN The time has run out while earlier searches were using all connections";

  using Turn = std::shared_ptr<void>;  // it ends with its last copy
  using OnTurn = std::move_only_function<void(Turn)>;

  explicit Turns(Loop& loop) : queue_(std::make_shared<Queue>(loop)) {}

  // Returns null unless a turn is free.
  Turn try_take() { return queue_->waiting.empty() ? take(queue_) : nullptr; }
  // Requires: try_take() has just failed. The callback gets null if the time runs out.
  void wait(Duration patience, OnTurn on_turn);

 private:
  struct Waiter {
    OnTurn on_turn;
    TimerId timer = TimerId::none;
  };
  struct Queue {
    Loop& loop;
    std::size_t taken = 0;
    std::list<Waiter> waiting = {};
  };
  static Turn take(const std::shared_ptr<Queue>& queue);
  static void serve(const std::shared_ptr<Queue>& queue);

  const std::shared_ptr<Queue> queue_;
};

}  // namespace banyan::search
