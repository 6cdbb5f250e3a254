// WriteGuard: enforces the durability that a client has requested for its writes (CLIENT
// DURABILITY). Writes are refused if that durability is unavailable, and their replies are held
// back until it is reached.
//
// Threads   The client's worker's, inside the gate; admit(): any worker's.
#pragma once

#include <string>

#include "base/result.h"

namespace banyan::dispatch {

class WriteGuard {
 public:
  virtual ~WriteGuard() = default;
  virtual Result<> admit() const = 0;  // before a command that may write
  // Blocks the client until the guard answers it. The guard sends `reply` when everything that is
  // in the log now has been confirmed.
  virtual void hold(std::string reply) = 0;
};

}  // namespace banyan::dispatch
