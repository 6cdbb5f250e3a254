// Checks whether bytes are valid UTF-8.
//
// Vocabulary   A *character* is one code point in its shortest encoding. Surrogates and code points
//              above U+10FFFF are not characters.
// Threads      None; pure functions.
// Failure      None.
#pragma once

#include <cstddef>

#include "base/bytes.h"

namespace banyan::json {

// Returns the number of bytes of the first character of `text`, or 0 if `text` does not begin with
// a character. `text` must not be empty.
std::size_t character_size(Bytes text);

bool is_utf8(Bytes text);

}  // namespace banyan::json
