// The paths that name the elements of a JSON document.
//
// Vocabulary   A path is *simple* if it is "$", followed by any number of steps of the forms .name,
//              ["name"] and [3]. It has at most one match, which the server finds without a search.
// Threads      None; pure functions.
#pragma once

#include <string>

#include "base/result.h"

namespace banyan::dashboard {

inline constexpr Bytes kDocumentType = "ReJSON-RL";

// Returns "$" for an empty text, and fails unless the path is simple.
Result<std::string> simple_path(Bytes text);
std::string path_of_member(Bytes object, Bytes name);

}  // namespace banyan::dashboard
