// WriteGuard: what a client has asked for beyond its writes themselves (CLIENT DURABILITY): they
// are refused when it cannot be had, and their replies are held until it is.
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
  // The client is blocked until the guard answers it: with `reply`, when all that the log has now
  // is confirmed.
  virtual void hold(std::string reply) = 0;
};

}  // namespace banyan::dispatch
