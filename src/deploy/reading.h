// Reads and checks a description.
//
// Invariants   A description that was read without an error gives configuration files that the
//              servers accept: settings and the rules of users are checked with the server's code.
// Threads      None; a pure function.
// Failure      The error names the key and the cause, and the line if there is one.
#pragma once

#include "deploy/description.h"
#include "deploy/tree.h"

namespace banyan::deploy {

// On Kubernetes, the caller sets the name.
Result<Description> read_description(const Tree& tree, Platform platform);

}  // namespace banyan::deploy
