// Encodes, decodes and prints the numbers of documents (tags.h).
//
// Vocabulary   A *real* is a finite double. It is printed with the fewest digits that identify it,
//              and always with a point or an exponent, so that it stays a real when it is parsed.
// Invariants   A decimal number has exactly those digits.
// Threads      None; pure functions.
#pragma once

#include <bit>
#include <optional>

#include <span>
#include "base/bytes.h"
#include "data/documents/tags.h"

namespace banyan::documents {

// These functions need kWordValueBytes of room, and return the size of the value.
inline std::size_t encode_decimal(char* to, std::int64_t digits, unsigned scale) {
  const auto more_bytes = static_cast<unsigned>(
      std::bit_width(static_cast<std::uint64_t>(digits < 0 ? ~digits : digits)) / 8);
  *to = static_cast<char>(kDecimal + scale * 8 + more_bytes);
  store_to(to + 1, digits);
  return 2 + more_bytes;
}
inline std::size_t encode_integer(char* to, std::int64_t value) {
  return encode_decimal(to, value, 0);
}
std::size_t encode_unsigned(char* to, std::uint64_t value);
std::size_t encode_real(char* to, double value);
// Encodes up to kRealsMax reals one after the other, faster than single calls would. They get one
// width, unless that wastes much memory.
inline constexpr std::size_t kRealsMax = 256;
struct EncodedReals {
  std::size_t bytes = 0, widest = 0, text = 0;
};
EncodedReals encode_reals(char* to, std::span<const double> values);
// Encodes a number again, as a value of `bytes` bytes. That must be at least its present size.
void widen_number(char* to, const char* number, std::size_t bytes);

inline unsigned scale_of(Tag decimal) { return static_cast<unsigned>(decimal - kDecimal) / 8; }
std::int64_t digits_of(const char* decimal);
double real_of(const char* number);

// write_number() may overwrite this many bytes.
inline constexpr std::size_t kNumberTextRoom = 40;
char* write_number(char* to, const char* number);
std::size_t number_text_size(const char* number);

enum class Precision : std::uint8_t { fp16, bf16, fp32, fp64 };
// Rounds to the precision, and returns the shortest decimal number that rounds to the same value.
// Returns nullopt if the value is out of the range of that precision.
std::optional<double> round_to(Precision precision, double value);

}  // namespace banyan::documents
