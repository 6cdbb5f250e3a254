// MemoryAllowance: how many bytes a worker may still take before it must ask whether memory is full
// (`maxmemory`). MemoryLimit: what it asks.
//
// The allowance is compared with jemalloc's counters for the thread. The allocator's total is too
// slow to read for each write, and reading it on a timer would let writes exceed the limit by far.
//
// Cost      Without a limit one predictable branch a command; with one, two loads more.
// Threads   An allowance: the worker's own. limit(): alone on the node.
#pragma once

#include <cstdint>

#include "base/thread_memory.h"
#include "base/time.h"

#include "base/result.h"

namespace banyan::dispatch {

class Dispatcher;

class MemoryLimit {
 public:
  // Before a command that may need more memory, without locks. Evicts keys if there must be, for a
  // bounded time, and renews the worker's allowance. False: memory is full, and the command must be
  // refused.
  virtual bool make_room(Dispatcher& dispatcher) = 0;
  // Whether make_room() would fail. Evicts nothing. Any worker, inside the gate.
  virtual bool is_full(Instant now) const = 0;
  // Before a write of a node that sends us slots. It fails shortly before memory is full, so that
  // the move ends while the clients of this node can still write.
  virtual Result<> admit_import(Dispatcher& dispatcher) = 0;

 protected:
  ~MemoryLimit() = default;
};

class MemoryAllowance {
 public:
  // On the worker's own thread, before its first command.
  void set_thread(const ThreadMemory& memory) { memory_ = memory; }
  void limit(bool is_limited) {
    is_limited_ = is_limited;
    end_ = 0;
    window_ = 0;
  }
  bool is_limited() const { return is_limited_; }

  void renew(std::int64_t bytes) {
    if (!memory_.is_counted()) return;  // it stays spent
    end_ = memory_.bytes() + bytes;
    window_ = static_cast<std::uint64_t>(2 * bytes) + kFreedMin;
  }
  // True also after the worker has freed much: others may have taken that.
  bool is_spent() const {
    return static_cast<std::uint64_t>(end_ - memory_.bytes() - 1) >= window_;
  }

 private:
  static constexpr std::uint64_t kFreedMin = 4096;

  bool is_limited_ = false;
  ThreadMemory memory_;
  std::int64_t end_ = 0;      // of memory_.bytes()
  std::uint64_t window_ = 0;  // at most so far before the end; 0: spent
};

}  // namespace banyan::dispatch
