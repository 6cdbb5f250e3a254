// ScryptHash: a password as scrypt (RFC 7914) has hashed it, and its text in the PHC notation:
//
//     $scrypt$ln=15,r=8,p=3$<salt>$<key>
//
// Vocabulary   The *cost* decides how much time and memory one hash takes. `ln` is the logarithm of
//              scrypt's N. The salt and the key are written in base64 without padding.
// Invariants   A hash that has been read needs at most 256 MB and a few seconds to be computed.
// Threads      Any; the functions keep no state. derive_key() is too slow for an event loop.
// Failure      An error says what is wrong with a text, and never quotes it.
#pragma once

#include <cstdint>
#include <string>

#include "base/bytes.h"
#include "base/result.h"

namespace banyan::dashboard {

// The defaults take 32 MB.
struct ScryptCost {
  std::uint64_t ln = 15, r = 8, p = 3;
  friend bool operator==(const ScryptCost&, const ScryptCost&) = default;
};

struct ScryptHash {
  static constexpr Bytes kPrefix = "$scrypt$";
  static constexpr std::size_t kSaltBytes = 16, kKeyBytes = 32;

  ScryptCost cost = {};
  std::string salt = {}, key = {};
  friend bool operator==(const ScryptHash&, const ScryptHash&) = default;
};

// Fails only if memory is short.
Result<std::string> derive_key(Bytes password, Bytes salt, const ScryptCost& cost);

Result<ScryptHash> read_scrypt_hash(Bytes text);
std::string write_scrypt_hash(const ScryptHash& hash);

}  // namespace banyan::dashboard
