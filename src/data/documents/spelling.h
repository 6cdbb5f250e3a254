// Converts between a string and its spelling, which is its JSON text without the quotes.
//
// Invariants   Only quotes, backslashes and control characters are escaped, and each in one way. So
//              two strings are equal exactly if their spellings are.
// Threads      None; pure functions.
#pragma once

#include <string>

#include "base/bytes.h"

namespace banyan::documents {

// Both return their argument if it needs no change, and a view of `room` otherwise.
Bytes spell(Bytes string, std::string& room);
Bytes unspell(Bytes spelling, std::string& room);

}  // namespace banyan::documents
