// Commands that report on the whole node, such as INFO and CLIENT LIST, also take the gate alone.
// Their figures are then from one moment, and ordinary commands need no atomic counters. Such a
// command only reads the connections of other workers, and sends a message if it has to close one.
#include "data/store/gate.h"

#include <thread>

#include "base/check.h"

namespace banyan::store {

Gate::Gate(unsigned workers) : workers_(workers), flags_(std::make_unique<Flag[]>(workers)) {}

void Gate::wait_to_enter(unsigned worker) {
  std::atomic<std::uint32_t>& inside = flags_[worker].inside;
  while (true) {
    inside.store(0, std::memory_order_release);
    yield_until("the gate", [this] { return closed_.load() == 0; });
    while (const std::uint32_t closed = closed_.load(std::memory_order_acquire))
      if (!wait_usefully()) closed_.wait(closed, std::memory_order_acquire);
    inside.store(1, std::memory_order_seq_cst);
    if (closed_.load(std::memory_order_seq_cst) == 0) return;
  }
}

void Gate::enter_alone(unsigned worker) {
  if (workers_ == 1) return;
  if (owner_.load(std::memory_order_relaxed) == worker) {
    ++depth_;
    return;
  }
  const bool was_inside = flags_[worker].inside.exchange(0, std::memory_order_seq_cst) != 0;
  alone_.lock();
  owner_.store(worker, std::memory_order_relaxed);
  depth_ = 1;
  was_inside_ = was_inside;
  closed_.store(1, std::memory_order_seq_cst);
  for (unsigned w = 0; w < workers_; ++w) {
    const auto is_outside = [&] { return flags_[w].inside.load(std::memory_order_seq_cst) == 0; };
    yield_until("another worker to leave the gate", is_outside);
    while (!is_outside())
      if (!wait_usefully()) std::this_thread::yield();
  }
}

void Gate::wake() {
  alone_.wake();
  std::uint32_t closed = closed_.load();
  if (closed != 0 && closed_.compare_exchange_strong(closed, closed + 1)) closed_.notify_all();
}

void Gate::leave_alone(unsigned worker) {
  if (workers_ == 1) return;
  CHECK(is_alone(worker) && depth_ > 0);
  if (--depth_ > 0) return;
  if (was_inside_) flags_[worker].inside.store(1, std::memory_order_seq_cst);
  owner_.store(kNobody, std::memory_order_relaxed);
  closed_.store(0, std::memory_order_seq_cst);
  closed_.notify_all();
  alone_.unlock();
}

}  // namespace banyan::store
