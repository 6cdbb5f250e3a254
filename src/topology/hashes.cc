#include "topology/hashes.h"

#include <array>
#include <bit>

#include "base/crc.h"
#include "topology/md5.h"

namespace banyan::topology {
namespace {

using U32 = std::uint32_t;
using U64 = std::uint64_t;

// Twemproxy reads most keys as signed `char`, so bytes from 0x80 upwards are sign-extended.
U32 with_sign(char c) { return static_cast<U32>(static_cast<signed char>(c)); }
U32 byte(char c) { return static_cast<unsigned char>(c); }

U32 one_at_a_time(Bytes text) {
  U32 value = 0;
  for (const char c : text) {
    value += with_sign(c);
    value += value << 10;
    value ^= value >> 6;
  }
  value += value << 3;
  value ^= value >> 11;
  return value + (value << 15);
}

// Twemproxy's CRC16, which does not mask its result to 16 bits.
U32 wide_crc16(Bytes text) {
  U32 crc = 0;
  for (const char c : text) {
    U32 step = ((crc >> 8) ^ byte(c)) << 8 & 0xff00;
    for (int bit = 0; bit < 8; ++bit) step = (step & 0x8000) != 0 ? step << 1 ^ 0x1021 : step << 1;
    crc = crc << 8 ^ (step & 0xffff);
  }
  return crc;
}

consteval std::array<U32, 256> make_crc32_table() {
  std::array<U32, 256> table{};
  for (U32 b = 0; b < 256; ++b) {
    table[b] = b;
    for (int bit = 0; bit < 8; ++bit)
      table[b] = (table[b] & 1) != 0 ? table[b] >> 1 ^ 0xedb88320 : table[b] >> 1;
  }
  return table;
}

U32 crc32(Bytes text) {
  static constexpr auto kTable = make_crc32_table();
  U32 crc = ~U32{0};
  for (const char c : text) crc = kTable[(crc ^ byte(c)) & 0xff] ^ crc >> 8;
  return ~crc;
}

template <class Word>
struct Fnv {
  Word begin, prime;
};
constexpr Fnv<U64> kFnv64 = {0xcbf29ce484222325, 0x100000001b3};
constexpr Fnv<U32> kFnv32 = {0x811c9dc5, 0x1000193};

template <class Word>
U32 fnv1(Bytes text, Fnv<Word> fnv) {
  Word value = fnv.begin;
  for (const char c : text) value = value * fnv.prime ^ with_sign(c);
  return static_cast<U32>(value);
}
template <class Word>
U32 fnv1a(Bytes text, Fnv<Word> fnv) {
  Word value = fnv.begin;
  for (const char c : text) value = (value ^ with_sign(c)) * fnv.prime;
  return static_cast<U32>(value);
}

U32 hsieh(Bytes text) {
  U32 value = 0;
  for (; text.size() >= 4; text.remove_prefix(4)) {
    value += load<std::uint16_t>(text.data());
    value = value << 16 ^ U32 { load<std::uint16_t>(text.data() + 2) } << 11 ^ value;
    value += value >> 11;
  }
  if (text.size() == 3) {
    value += load<std::uint16_t>(text.data());
    value ^= value << 16;
    value ^= with_sign(text[2]) << 18;
    value += value >> 11;
  } else if (text.size() == 2) {
    value += load<std::uint16_t>(text.data());
    value ^= value << 11;
    value += value >> 17;
  } else if (text.size() == 1) {
    value += byte(text[0]);
    value ^= value << 10;
    value += value >> 1;
  }
  value ^= value << 3;
  value += value >> 5;
  value ^= value << 4;
  value += value >> 17;
  value ^= value << 25;
  return value + (value >> 6);
}

U32 murmur(Bytes text) {
  constexpr U32 kFactor = 0x5bd1e995;
  const U32 size = static_cast<U32>(text.size());
  U32 value = 0xdeadbeef * size ^ size;
  for (; text.size() >= 4; text.remove_prefix(4)) {
    U32 word = load<U32>(text.data()) * kFactor;
    word = (word ^ word >> 24) * kFactor;
    value = value * kFactor ^ word;
  }
  if (!text.empty()) {
    for (std::size_t i = 0; i < text.size(); ++i) value ^= byte(text[i]) << (8 * i);
    value *= kFactor;
  }
  value = (value ^ value >> 13) * kFactor;
  return value ^ value >> 15;
}

// The mixing step of lookup3, for every block of twelve bytes except the last, and its final step.
void mix(U32& a, U32& b, U32& c) {
  a = (a - c) ^ std::rotl(c, 4), c += b;
  b = (b - a) ^ std::rotl(a, 6), a += c;
  c = (c - b) ^ std::rotl(b, 8), b += a;
  a = (a - c) ^ std::rotl(c, 16), c += b;
  b = (b - a) ^ std::rotl(a, 19), a += c;
  c = (c - b) ^ std::rotl(b, 4), b += a;
}
U32 finish(U32 a, U32 b, U32 c) {
  c = (c ^ b) - std::rotl(b, 14);
  a = (a ^ c) - std::rotl(c, 11);
  b = (b ^ a) - std::rotl(a, 25);
  c = (c ^ b) - std::rotl(b, 16);
  a = (a ^ c) - std::rotl(c, 4);
  b = (b ^ a) - std::rotl(a, 14);
  return (c ^ b) - std::rotl(b, 24);
}

U32 jenkins(Bytes text) {
  constexpr U32 kSeed = 13;
  U32 a = 0xdeadbeef + static_cast<U32>(text.size()) + kSeed, b = a, c = a;
  for (; text.size() > 12; text.remove_prefix(12)) {
    a += load<U32>(text.data());
    b += load<U32>(text.data() + 4);
    c += load<U32>(text.data() + 8);
    mix(a, b, c);
  }
  if (text.empty()) return c;
  std::array<char, 12> rest{};
  text.copy(rest.data(), text.size());
  return finish(a + load<U32>(rest.data()), b + load<U32>(rest.data() + 4),
                c + load<U32>(rest.data() + 8));
}

U64 murmur64(Bytes text) {
  constexpr U64 kFactor = 0xc6a4a7935bd1e995, kSeed = 0x1234abcd;
  U64 value = kSeed ^ text.size() * kFactor;
  for (; text.size() >= 8; text.remove_prefix(8)) {
    U64 word = load<U64>(text.data()) * kFactor;
    word = (word ^ word >> 47) * kFactor;
    value = (value ^ word) * kFactor;
  }
  if (!text.empty()) {
    std::array<char, 8> rest{};
    text.copy(rest.data(), text.size());
    value = (value ^ load<U64>(rest.data())) * kFactor;
  }
  value = (value ^ value >> 47) * kFactor;
  return value ^ value >> 47;
}

constexpr U64 kXx1 = 0x9e3779b185ebca87, kXx2 = 0xc2b2ae3d27d4eb4f, kXx3 = 0x165667b19e3779f9,
              kXx4 = 0x85ebca77c2b2ae63, kXx5 = 0x27d4eb2f165667c5;

U64 xx_round(U64 lane, U64 word) { return std::rotl(lane + word * kXx2, 31) * kXx1; }

U64 xx_lanes(Bytes& text) {
  std::array<U64, 4> lanes = {kXx1 + kXx2, kXx2, 0, 0 - kXx1};
  for (; text.size() >= 32; text.remove_prefix(32))
    for (std::size_t i = 0; i < 4; ++i)
      lanes[i] = xx_round(lanes[i], load<U64>(text.data() + 8 * i));
  U64 value = std::rotl(lanes[0], 1) + std::rotl(lanes[1], 7) + std::rotl(lanes[2], 12) +
              std::rotl(lanes[3], 18);
  for (const U64 lane : lanes) value = (value ^ xx_round(0, lane)) * kXx1 + kXx4;
  return value;
}

U64 xxhash64(Bytes text) {
  const U64 size = text.size();
  U64 value = (size >= 32 ? xx_lanes(text) : kXx5) + size;
  for (; text.size() >= 8; text.remove_prefix(8))
    value = std::rotl(value ^ xx_round(0, load<U64>(text.data())), 27) * kXx1 + kXx4;
  if (text.size() >= 4) {
    value = std::rotl(value ^ load<U32>(text.data()) * kXx1, 23) * kXx2 + kXx3;
    text.remove_prefix(4);
  }
  for (const char c : text) value = std::rotl(value ^ byte(c) * kXx5, 11) * kXx1;
  value = (value ^ value >> 33) * kXx2;
  value = (value ^ value >> 29) * kXx3;
  return value ^ value >> 32;
}

constexpr std::array<Bytes, 15> kNames = {
    "one_at_a_time", "md5",   "crc16",  "crc32",   "crc32a", "fnv1_64",  "fnv1a_64", "fnv1_32",
    "fnv1a_32",      "hsieh", "murmur", "jenkins", "slot",   "murmur64", "xxhash64"};

}  // namespace

std::uint64_t hash(Hash function, Bytes text) {
  switch (function) {
    case Hash::one_at_a_time:
      return one_at_a_time(text);
    case Hash::md5:
      return md5(text)[0];
    case Hash::crc16:
      return wide_crc16(text);
    case Hash::crc32:  // as in libmemcached
      return crc32(text) >> 16 & 0x7fff;
    case Hash::crc32a:
      return crc32(text);
    case Hash::fnv1_64:
      return fnv1(text, kFnv64);
    case Hash::fnv1a_64:
      return fnv1a(text, kFnv64);
    case Hash::fnv1_32:
      return fnv1(text, kFnv32);
    case Hash::fnv1a_32:
      return fnv1a(text, kFnv32);
    case Hash::hsieh:
      return hsieh(text);
    case Hash::murmur:
      return murmur(text);
    case Hash::jenkins:
      return jenkins(text);
    case Hash::slot:
      return banyan::crc16(text);
    case Hash::murmur64:
      return murmur64(text);
    case Hash::xxhash64:
      return xxhash64(text);
  }
  return 0;
}

std::optional<Hash> find_hash(Bytes name) {
  for (std::size_t i = 0; i < kNames.size(); ++i)
    if (kNames[i] == name) return static_cast<Hash>(i);
  return std::nullopt;
}

}  // namespace banyan::topology
