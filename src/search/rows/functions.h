// The functions that expressions can call.
//
// Threads   None; constants and pure functions.
// Failure   As in RediSearch, some functions return an error for an argument of the wrong type, and
//           others return null or NaN.
#pragma once

#include <span>

#include "base/result.h"
#include "search/rows/value.h"

namespace banyan::search {

inline constexpr std::size_t kComputedTextMax = 16UL << 20;

// The property from which matched_terms() takes its words.
inline constexpr Bytes kMatchedTerms = "__matched_terms";

struct Function {
  Bytes name, arguments, summary;
  std::size_t least = 1, most = 1;  // arguments
  // This is null for case(), which evaluates only the branch that it needs.
  Result<Value> (*run)(std::span<const Value> arguments) = nullptr;
  bool takes_missing = false;
  Bytes last_property = {};  // the parser appends it to the arguments
};

std::span<const Function> all_functions();
// Returns null if there is no such function.
const Function* find_function(Bytes name);

}  // namespace banyan::search
