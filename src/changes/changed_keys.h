// Which keys a command of the stream changes.
//
// Threads   None; pure functions.
#pragma once

#include <compare>
#include <vector>

#include "changes/change.h"

namespace banyan::changes {

template <class Text>
struct KeyIn {
  std::int64_t database = 0;
  Text key;
  auto operator<=>(const KeyIn&) const = default;
};

// Sometimes one more, that stays as it was. Empty: it has no keys (FLUSHALL), or is a module's.
std::vector<KeyIn<Bytes>> changed_keys(const Command& command);

}  // namespace banyan::changes
