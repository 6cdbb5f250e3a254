// ReplyScratch: holds the reply of a command until the script has it as a Lua value.
//
// Invariants   A long reply is counted before its memory is taken, so that other workers do not
//              mistake it for data and evict keys. After clear(), one small chunk is left at most.
// Threads      The same as for Interpreter, except that any thread may call memory_bytes().
#pragma once

#include <atomic>
#include <string>

#include "resp/output.h"

namespace banyan::scripts {

class ReplyScratch final : private resp::OutputOwner {
 public:
  resp::Output& output() { return output_; }
  // Returns the contents of the output as one contiguous string, which is valid until clear().
  Bytes reply();
  void clear();
  // An estimate that is rounded up.
  std::size_t memory_bytes() const { return bytes_.load(std::memory_order_relaxed); }

 private:
  bool may_hold(std::size_t bytes) const override;

  resp::Output output_{this};
  std::string joined_;
  mutable std::atomic<std::size_t> bytes_ = 0;
};

}  // namespace banyan::scripts
