// Options that say where the requests of one listener go.
//
// Threads   Pure functions.
// Failure   What is wrong, for the user.
#pragma once

#include <span>
#include <string>

#include "proxy_settings/settings.h"

namespace banyan::proxy {

// Takes the option that `words` begin with, and returns how many words it has; 0: it is another
// one.
Result<std::size_t> take_listener_option(Pool& pool, std::span<const std::string> words);
// When the pool has all its options: also whether they fit each other.
Result<> complete_listener(Pool& pool);

}  // namespace banyan::proxy
