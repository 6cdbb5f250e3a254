// `banyan takeover`: puts our server in the place of a running Redis, or Redis in its place again.
//
// Invariants   Without --yes nothing is changed. With it, Redis serves until the moment of the
//              exchange, and goes on if anything fails before; files that are replaced are kept
//              beside the new ones.
// Threads      The main one, and a loop for connections.
#pragma once

#include <span>
#include <string>

#include "base/env.h"

namespace banyan::takeover {

int run_takeover(Env& env, std::span<const std::string> words);  // the exit status

}  // namespace banyan::takeover
