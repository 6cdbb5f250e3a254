// Determines whether a script is certain to use only the keys that its caller declares. Only such a
// script may run concurrently with others, under the locks of those keys. Any other script runs
// with exclusive access to the node.
//
// The code must name each command literally. Each key argument must be KEYS[...], or a local
// variable that holds such a key and is never changed. For anything more complex, the answer is no.
// A script can be written to deceive this analysis, but Scripts detects that when it runs.
//
// Threads   Pure functions.
#pragma once

#include "commands/registry.h"

namespace banyan::scripts {

bool uses_only_declared_keys(const commands::Registry& registry, Bytes code);

}  // namespace banyan::scripts
