// Reads a JSON document (RFC 8259) into the tree that also holds the replies of servers.
//
// Vocabulary   An object becomes a map, whose items are name, value, name, value, in the order of
//              the document. A string becomes a bulk string. A number becomes an integer if it is
//              written as one and fits into 64 bits with a sign, and a real number otherwise.
//              An object whose only member is "hex", such as {"hex":"00ff"}, becomes a bulk string
//              of those bytes; this is the inverse of Writer::bytes(). A string may also contain
//              bytes that are not UTF-8, which are taken as they are.
// Invariants   No value is inside more than kDepthMax arrays and objects, so code that walks the
//              tree may be recursive. The caller limits the size of the document.
// Threads      None; pure functions.
// Failure      The error names the cause and the byte, counted from 1, at which it was noticed.
#pragma once

#include <cstddef>

#include "base/bytes.h"
#include "base/result.h"
#include "resp/value.h"

namespace banyan::json {

inline constexpr std::size_t kDepthMax = 8;

Result<resp::Value> read(Bytes text);
// For the documents of other programs, such as Kubernetes. They may be nested kForeignDepthMax
// levels deep and must be UTF-8, and an object with the member "hex" is like any other.
inline constexpr std::size_t kForeignDepthMax = 64;
Result<resp::Value> read_foreign(Bytes text);

// Returns the first member of that name, or a null value if there is none.
const resp::Value& member(const resp::Value& object, Bytes name);

}  // namespace banyan::json
