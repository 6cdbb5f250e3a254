// Suggestion: one text that FT.SUGGET can return.
//
// Threads   None; a value.
#pragma once

#include "base/bytes.h"

namespace banyan::suggestions {

// The texts are valid until the value changes. An empty payload is none.
struct Suggestion {
  Bytes text;
  float score = 0;
  Bytes payload = {};
};

}  // namespace banyan::suggestions
