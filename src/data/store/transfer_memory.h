// TransferMemory: counts the memory that snapshots and slot moves hold until it is written or sent.
// It is no data, and evicting keys would only add to it, so it does not count for `maxmemory`.
//
// Vocabulary   A *charge* is the share of one holder. It ends when the Charge is destroyed, so a
//              holder declares it in front of the members whose memory it stands for.
// Threads      TransferMemory: any. A Charge: one thread at a time.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "base/thread_memory.h"

namespace banyan::store {

class TransferMemory {
 public:
  std::uint64_t bytes() const;

 private:
  friend class Charge;

  std::atomic<std::int64_t> charged_ = 0;
  // A thread that is inside Charge::measure(), and what it held when it began.
  struct Measured {
    ThreadMemory thread;
    std::int64_t from;
    std::int64_t bytes() const { return thread.bytes() - from; }
  };
  mutable std::mutex mutex_;
  std::vector<const Measured*> measured_;
};

class Charge {
 public:
  explicit Charge(std::shared_ptr<TransferMemory> memory, std::size_t bytes = 0)
      : memory_(std::move(memory)) {
    set(bytes);
  }
  Charge(Charge&& other) noexcept
      : memory_(std::move(other.memory_)), bytes_(std::exchange(other.bytes_, 0)) {}
  Charge& operator=(Charge&&) = delete;
  ~Charge() { set(0); }

  void set(std::size_t bytes) { add(static_cast<std::int64_t>(bytes) - bytes_); }
  void add(std::int64_t bytes) {
    if (bytes == 0) return;
    bytes_ += bytes;
    memory_->charged_ += bytes;
  }
  // Moves a part of this charge, or all of it if it is smaller, to another one.
  void pass_to(Charge& other, std::size_t bytes) {
    const std::int64_t part = std::min(static_cast<std::int64_t>(bytes), bytes_);
    other.add(part);
    add(-part);
  }
  // Charges what `work` allocates and does not free, already while it runs. `thread` is the calling
  // one.
  void measure(const ThreadMemory& thread, const std::function<void()>& work);

 private:
  std::shared_ptr<TransferMemory> memory_;  // background work may outlive the node
  std::int64_t bytes_ = 0;
};

}  // namespace banyan::store
