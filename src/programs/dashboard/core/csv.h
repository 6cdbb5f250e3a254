// CSV: exports, as spreadsheets read them.
//
// Invariants   What users have stored stays text: no cell is taken for a formula. Bytes that are no
//              UTF-8 are written as hex:00ff. A text that would look like either, or that begins
//              with an apostrophe, gets an apostrophe before it; so nothing is lost.
// Threads      None; pure functions.
#pragma once

#include <string>

#include "base/bytes.h"

namespace banyan::dashboard {

std::string csv_cell(Bytes bytes);  // with its quotes

}  // namespace banyan::dashboard
