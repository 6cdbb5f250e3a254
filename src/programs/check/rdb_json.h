// An RDB file as JSON: one array, one line for a key (changes/key_json.h) or a library of
// functions.
//
//   {"db":0,"key":"k","type":"hash","expires_at":1767225600000,"value":[["field","value"],...]}
//   {"type":"library","value":"#!lua name=mine\n..."}
//
// Threads      None.
// Failure      What the loader reports; what was printed before stands.
#pragma once

#include <string>

#include "programs/check/console.h"

namespace banyan::check {

Result<> print_rdb_as_json(const Console& console, const std::string& path);

}  // namespace banyan::check
