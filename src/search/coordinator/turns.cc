#include "search/coordinator/turns.h"

namespace banyan::search {

Turns::Turn Turns::take(const std::shared_ptr<Queue>& queue) {
  if (queue->taken == kAtOnce) return nullptr;
  ++queue->taken;
  return {queue.get(), [weak = std::weak_ptr(queue)](void*) {
            const std::shared_ptr<Queue> its = weak.lock();
            if (its == nullptr) return;
            --its->taken;
            if (!its->waiting.empty()) its->loop.post([weak] { serve(weak.lock()); });
          }};
}

void Turns::serve(const std::shared_ptr<Queue>& queue) {
  while (queue != nullptr && !queue->waiting.empty() && queue->taken < kAtOnce) {
    Waiter first = std::move(queue->waiting.front());
    queue->waiting.pop_front();
    queue->loop.cancel(first.timer);
    first.on_turn(take(queue));
  }
}

void Turns::wait(Duration patience, OnTurn on_turn) {
  const auto waiter = queue_->waiting.emplace(queue_->waiting.end(), std::move(on_turn));
  waiter->timer = queue_->loop.call_after(patience, [weak = std::weak_ptr(queue_), waiter] {
    const std::shared_ptr<Queue> queue = weak.lock();
    if (queue == nullptr) return;
    OnTurn tell = std::move(waiter->on_turn);
    queue->waiting.erase(waiter);
    tell(nullptr);
  });
}

}  // namespace banyan::search
