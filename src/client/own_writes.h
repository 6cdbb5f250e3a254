// OwnWrites: makes reads from replicas see the earlier writes of the same Router, by raising
// Command::as_of. See Deployment::finds_own_writes.
//
// Invariants   on_end() is called once for every command that on_start() has seen.
// Threads      None.
// Failure      None.
#pragma once

#include <algorithm>

#include "base/check.h"
#include "client/request.h"

namespace banyan::client {

class OwnWrites {
 public:
  void on_start(Command& command) {
    if (command.is_readonly)
      command.as_of = std::max(command.as_of, under_way_ > 0 ? Instant::max() : written_at_);
    else
      ++under_way_;
  }
  void on_end(const Command& command, const Loop& loop) {
    if (command.is_readonly) return;
    CHECK(under_way_ > 0);
    --under_way_;
    written_at_ = loop.now() + 1us;
  }

 private:
  std::size_t under_way_ = 0;
  Instant written_at_{};  // the last write ended before this moment
};

}  // namespace banyan::client
