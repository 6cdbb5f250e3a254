#include "data/values/bits.h"

#include <algorithm>
#include <bit>

#if defined(__aarch64__)
#include <arm_neon.h>
#endif

namespace banyan::values {
namespace {

using Wide = unsigned __int128;
constexpr std::size_t kFieldBytesMax = 9;  // 64 bits that begin inside a byte

// Several sums, so that one addition need not wait for the other. Inlined into functions for
// several machines: that is what makes them differ.
[[gnu::always_inline]] inline std::uint64_t sum_of_ones(Bytes text) {
  const auto ones = [](std::uint64_t word) {
    return static_cast<std::uint64_t>(std::popcount(word));
  };
  const char* from = text.data();
  std::size_t left = text.size();
  std::uint64_t a = 0, b = 0, c = 0, d = 0;  // not an array: gcc would keep that in memory
  for (; left >= 32; left -= 32, from += 32) {
    a += ones(load<std::uint64_t>(from));
    b += ones(load<std::uint64_t>(from + 8));
    c += ones(load<std::uint64_t>(from + 16));
    d += ones(load<std::uint64_t>(from + 24));
  }
  for (; left >= 8; left -= 8, from += 8) a += ones(load<std::uint64_t>(from));
  std::uint64_t rest = 0;
  if (left > 0) std::memcpy(&rest, from, left);
  return a + b + c + d + ones(rest);
}

std::uint64_t count_portably(Bytes text) { return sum_of_ones(text); }

#if defined(__x86_64__)
// The baseline of x86-64 lacks the instruction that all its processors since 2008 have.
__attribute__((target("popcnt"))) std::uint64_t count_by_instruction(Bytes text) {
  return sum_of_ones(text);
}
#else
// ARM counts bits only in vector registers, so the sums stay there too.
std::uint64_t count_by_vectors(Bytes text) {
  uint64x2_t sums = vdupq_n_u64(0);
  for (; text.size() >= 64; text.remove_prefix(64)) {
    const auto ones = [&](std::size_t at) { return vcntq_u8(load<uint8x16_t>(text.data() + at)); };
    sums = vpadalq_u32(sums, vpaddlq_u16(vpaddlq_u8(ones(0) + ones(16) + ones(32) + ones(48))));
  }
  return vaddvq_u64(sums) + count_portably(text);
}
#endif

// The eight bytes from `at` on, the first the highest.
std::uint64_t word_at(Bytes text, std::size_t at) {
  if (text.size() - at >= 8) return std::byteswap(load<std::uint64_t>(text.data() + at));
  std::uint64_t word = 0;
  std::memcpy(&word, text.data() + at, text.size() - at);
  return std::byteswap(word);
}

// Where on from `at` a byte may differ from those of `uniform`: after blocks that do not.
std::size_t skip_uniform(Bytes text, std::size_t at, std::uint64_t uniform) {
  constexpr std::size_t kBlock = 64;
  for (; text.size() - at >= kBlock; at += kBlock) {
    std::uint64_t differing = 0;
    for (std::size_t i = 0; i < kBlock; i += 8)
      differing |= load<std::uint64_t>(text.data() + at + i) ^ uniform;
    if (differing != 0) break;
  }
  return at;
}

// The bytes that a field may touch, the first the highest of kFieldBytesMax.
Wide window_at(Bytes text, std::size_t at) {
  unsigned char bytes[kFieldBytesMax] = {};
  if (at < text.size())
    std::memcpy(bytes, text.data() + at, std::min(text.size() - at, kFieldBytesMax));
  return static_cast<Wide>(std::byteswap(load<std::uint64_t>(bytes))) << 8 | bytes[8];
}

constexpr std::uint64_t lowest(unsigned bits) { return ~0ULL >> (64 - bits); }
constexpr unsigned shift_of(std::uint64_t offset, unsigned bits) {
  return static_cast<unsigned>(8 * kFieldBytesMax - offset % 8) - bits;
}

template <class Operation>
void apply(char* result, Bytes source, const Operation& operation) {
  std::size_t i = 0;
  for (; i + 8 <= source.size(); i += 8)
    store_to(result + i,
             operation(load<std::uint64_t>(result + i), load<std::uint64_t>(source.data() + i)));
  for (; i < source.size(); ++i)
    result[i] = static_cast<char>(
        operation(static_cast<unsigned char>(result[i]), static_cast<unsigned char>(source[i])));
}

}  // namespace

std::uint64_t count_ones(Bytes text) {
#if defined(__x86_64__)
  if (__builtin_cpu_supports("popcnt")) return count_by_instruction(text);
  return count_portably(text);
#else
  return count_by_vectors(text);
#endif
}

std::optional<std::uint64_t> find_bit(Bytes text, bool wanted, std::uint64_t first,
                                      std::uint64_t end) {
  const std::uint64_t flip = wanted ? 0 : ~0ULL;
  text = text.substr(0, (end + 7) / 8);
  for (std::uint64_t at = first; at < end; at = (at / 8 + 8) * 8) {
    if (at % 8 == 0) at = 8 * skip_uniform(text, at / 8, flip);
    if (at >= end) break;
    const std::uint64_t word = (word_at(text, at / 8) ^ flip) << at % 8;
    if (word == 0) continue;
    const std::uint64_t found = at + static_cast<unsigned>(std::countl_zero(word));
    if (found >= end) return std::nullopt;
    return found;
  }
  return std::nullopt;
}

bool bit_at(Bytes text, std::uint64_t offset) {
  const std::uint64_t at = offset / 8;
  return at < text.size() && (text[at] >> (7 - offset % 8) & 1) != 0;
}

void set_bit(char* text, std::uint64_t offset, bool value) {
  const auto mask = static_cast<unsigned char>(0x80U >> offset % 8);
  auto& byte = reinterpret_cast<unsigned char&>(text[offset / 8]);
  byte = static_cast<unsigned char>(value ? byte | mask : byte & ~mask);
}

std::uint64_t field_at(Bytes text, std::uint64_t offset, unsigned bits) {
  const Wide window = window_at(text, offset / 8);
  return static_cast<std::uint64_t>(window >> shift_of(offset, bits)) & lowest(bits);
}

void set_field(char* text, std::size_t size, std::uint64_t offset, unsigned bits,
               std::uint64_t value) {
  const std::size_t at = offset / 8;
  const unsigned shift = shift_of(offset, bits);
  const Wide mask = static_cast<Wide>(lowest(bits)) << shift;
  const Wide window =
      (window_at({text, size}, at) & ~mask) | (static_cast<Wide>(value & lowest(bits)) << shift);
  unsigned char bytes[kFieldBytesMax];
  store_to(bytes, std::byteswap(static_cast<std::uint64_t>(window >> 8)));
  bytes[8] = static_cast<unsigned char>(window);
  std::memcpy(text + at, bytes, std::min(size - at, kFieldBytesMax));
}

namespace {

// `result` has `size` bytes. It begins as zeros, and ends as the bits that any of `sources` has.
void unite_bits(std::span<const Bytes> sources, char* result, std::size_t size) {
  std::memset(result, 0, size);
  for (const Bytes source : sources)
    apply(result, source, [](std::uint64_t a, std::uint64_t b) { return a | b; });
}

void compare_with_first(BitOperation operation, std::span<const Bytes> sources, char* result,
                        std::size_t size) {
  const Bytes first = sources.front();
  unite_bits(sources.subspan(1), result, size);
  if (operation == BitOperation::only_others)
    return apply(result, first, [](std::uint64_t others, std::uint64_t b) { return others & ~b; });
  const std::uint64_t flip = operation == BitOperation::only_first ? ~std::uint64_t{0} : 0;
  apply(result, first,
        [flip](std::uint64_t others, std::uint64_t b) { return (others ^ flip) & b; });
  std::memset(result + first.size(), 0, size - first.size());
}

// Works in pieces, so that the bits seen twice need little room.
void keep_single_bits(std::span<const Bytes> sources, char* result, std::size_t size) {
  constexpr std::size_t kPiece = 4096;
  unite_bits(sources, result, size);
  for (std::size_t at = 0; at < size; at += kPiece) {
    char seen[kPiece] = {};
    for (const Bytes source : sources) {
      const Bytes piece = source.substr(std::min(at, source.size()), kPiece);
      for (std::size_t i = 0; i < piece.size(); ++i) {
        result[at + i] = static_cast<char>(result[at + i] & ~(seen[i] & piece[i]));
        seen[i] = static_cast<char>(seen[i] | piece[i]);
      }
    }
  }
}

}  // namespace

void combine_bits(BitOperation operation, std::span<const Bytes> sources, char* result) {
  std::size_t size = 0;
  for (const Bytes source : sources) size = std::max(size, source.size());
  if (size == 0) return;
  if (operation == BitOperation::exactly_one) return keep_single_bits(sources, result, size);
  if (operation > BitOperation::bit_not)
    return compare_with_first(operation, sources, result, size);
  const Bytes first = sources.front();
  if (!first.empty()) std::memcpy(result, first.data(), first.size());
  if (size > first.size()) std::memset(result + first.size(), 0, size - first.size());
  if (operation == BitOperation::bit_not)
    return apply(result, first, [](std::uint64_t, std::uint64_t b) { return ~b; });
  for (const Bytes source : sources.subspan(1)) {
    if (operation == BitOperation::bit_and) {
      apply(result, source, [](std::uint64_t a, std::uint64_t b) { return a & b; });
      if (size > source.size()) std::memset(result + source.size(), 0, size - source.size());
    } else if (operation == BitOperation::bit_or) {
      apply(result, source, [](std::uint64_t a, std::uint64_t b) { return a | b; });
    } else {
      apply(result, source, [](std::uint64_t a, std::uint64_t b) { return a ^ b; });
    }
  }
}

}  // namespace banyan::values
