// Health: whether a deployment serves, and whether it would go on after the loss of any machine.
// Unlike the dashboard's health check, it learns the machine of each member from the platform,
// since the address of a pod does not identify its machine.
//
// Threads   None; a pure function.
#pragma once

#include "deploy/view.h"

namespace banyan::deploy {

// Each text is a sentence that says what is wrong, or is empty if nothing is.
struct Health {
  std::string not_serving = {}, not_redundant = {}, not_backed_up = {};
};

Health health_of(const View& view);

}  // namespace banyan::deploy
