// JSON: writing it, and reading what users send.
//
// Vocabulary   Bytes that are no UTF-8 become {"hex":"00ff"}, and are read from it.
// Invariants   What is written is valid UTF-8 without line ends, whatever the bytes given.
// Threads      None; pure functions.
#pragma once

#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "resp/value.h"

namespace banyan::dashboard {

// With its quotes. Bytes that are no UTF-8 become U+FFFD.
std::string json_text(Bytes text);
// Nothing is lost: a text if they are one, or else their hex.
std::string json_bytes(Bytes bytes);
// A server's reply; an error becomes {"error":"..."}.
std::string json_value(const resp::Value& reply);

// An object is a map, a text a bulk string, a number an integer or real. At most eight levels deep.
Result<resp::Value> read_json(Bytes text);
// Of an object; a null if it has no such member.
const resp::Value& member(const resp::Value& object, Bytes name);

// "[a,b]" of values that are JSON already; `write` makes them.
template <class Items, class Write>
std::string json_list(const Items& items, Write write) {
  std::string out = "[";
  for (const auto& item : items) {
    if (out.size() > 1) out += ',';
    out += write(item);
  }
  return out + ']';
}

}  // namespace banyan::dashboard
