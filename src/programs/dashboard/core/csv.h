// Formats CSV cells for exports that spreadsheets will read.
//
// Invariants   No cell can be interpreted as a formula. Bytes that are not UTF-8 are written as
//              hex:00ff. A text that would look like a formula or like that notation, or that
//              begins with an apostrophe, is prefixed with an apostrophe, so no information is
//              lost.
// Threads      None; pure functions.
#pragma once

#include <string>

#include "base/bytes.h"

namespace banyan::dashboard {

std::string csv_cell(Bytes bytes);  // includes the quotes

}  // namespace banyan::dashboard
