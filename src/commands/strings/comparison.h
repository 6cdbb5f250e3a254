// Comparison: a condition on the string that a key holds, as SET and DELEX take it.
//
// Vocabulary   The *digest* of a string is its XXH3 hash of 64 bits, in 16 hexadecimal digits.
// Threads      Pure functions.
#pragma once

#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "data/store/entry.h"

namespace banyan::strings {

std::string digest_of(Bytes text);

struct Comparison {
  // IFEQ, IFNE, IFDEQ or IFDNE; nullopt for any other word.
  static std::optional<Comparison> of(Bytes word, Bytes operand);
  // `entry` is null for a missing key, which differs from every string.
  Result<bool> holds(const store::Entry* entry) const;

  bool wants_equal = true;
  bool is_digest = false;
  Bytes operand = {};
};

}  // namespace banyan::strings
