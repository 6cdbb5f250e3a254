// `banyan takeover`: replaces a running Redis with Banyan's server, or switches back to Redis.
//
// Invariants   Without --yes nothing is changed. With it, Redis serves until the moment of the
//              exchange, and continues to serve if anything fails before that. Files that are
//              replaced are kept next to the new ones.
// Threads      It runs on the main thread, and starts a loop for the connections.
#pragma once

#include <span>
#include <string>

#include "base/env.h"

namespace banyan::takeover {

int run_takeover(Env& env, std::span<const std::string> words);  // returns the exit status

}  // namespace banyan::takeover
