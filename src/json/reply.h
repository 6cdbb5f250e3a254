// Writes the reply of a server as JSON.
//
// Vocabulary   Strings are written as bytes (json/writer.h), an error as {"error":"..."}, and a
//              real number as a text. Every aggregate becomes an array, so a map is the flat list
//              of its keys and values, as in RESP2.
// Threads      None; pure functions.
// Failure      None.
#pragma once

#include "json/writer.h"
#include "resp/value.h"

namespace banyan::json {

void write_reply(Writer& out, const resp::Value& value);

// Returns an item that calls write_reply().
inline auto reply(const resp::Value& value) {
  return [&value](Writer& out) { write_reply(out, value); };
}

}  // namespace banyan::json
