// Step: one thing that is to be done to a deployment, or the reason why nothing is.
//
// Threads   None; a value.
#pragma once

#include "deploy/view.h"

namespace banyan::deploy {

struct Step {
  enum class Kind : std::uint8_t { done, wait, blocked, send, restart, remove };
  Kind kind = Kind::done;
  std::string text = {};               // a sentence; it never contains a password
  std::vector<Wire::Call> calls = {};  // to send
  const Seen* member = nullptr;        // in the view; the platform restarts or removes it
  const Seen* squeezed = nullptr;      // the server that the calls leave less free memory
};

}  // namespace banyan::deploy
