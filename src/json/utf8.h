// Checks whether bytes are valid UTF-8. simdjson does the work, and this function spares its
// callers the 30,000 lines of that header.
//
// Threads      None; a pure function.
#pragma once

#include "base/bytes.h"

namespace banyan::json {

// Overlong encodings, surrogates and code points above U+10FFFF are not valid.
bool is_utf8(Bytes text);

}  // namespace banyan::json
