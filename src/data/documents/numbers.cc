#include "data/documents/numbers.h"

#include <algorithm>
#include <charconv>
#include <cmath>

namespace banyan::documents {

namespace {

template <class T, std::size_t kCount>
constexpr std::array<T, kCount> powers_of_ten() {
  std::array<T, kCount> powers{1};
  for (std::size_t i = 1; i < kCount; ++i) powers[i] = powers[i - 1] * 10;
  return powers;
}
constexpr auto kPowers = powers_of_ten<std::uint64_t, 20>();
constexpr auto kRealPowers = powers_of_ten<double, kScaleMax + 1>();  // all of them are exact

// Reals from 1e-5 up to, but not including, 1e16 are printed without an exponent.
constexpr unsigned kPlainZerosMax = 5;
constexpr double kPlainLimit = 1e16;

unsigned digit_count(std::uint64_t value) {
  const auto guess = static_cast<unsigned>(std::bit_width(value | 1) * 1233 >> 12);  // log10(2)
  return guess + ((value | 1) >= kPowers[guess]);
}

std::uint64_t magnitude_of(std::int64_t digits) {
  const auto bits = static_cast<std::uint64_t>(digits);
  return digits < 0 ? 0 - bits : bits;
}

bool needs_exponent(std::uint64_t magnitude, unsigned scale) {
  return scale > kPlainZerosMax && magnitude < kPowers[scale - kPlainZerosMax];
}

struct Decimal {
  std::uint64_t digits = 0;
  int scale = 0;

  template <int kZeros>
  void drop_zeros() {
    if (scale <= kZeros || digits % kPowers[kZeros] != 0) return;
    digits /= kPowers[kZeros];
    scale -= kZeros;
  }
};

// Two decimal numbers of at most 15 digits never have the same double. So if such a number gives
// the value back, it is the shortest but for trailing zeros, and the general algorithm is not
// needed. Returns 0 if there is none with this scale.
[[gnu::always_inline]] inline std::uint64_t digits_at(double magnitude, unsigned scale) {
  const double power = kRealPowers[scale], scaled = magnitude * power;
  if (scaled >= 1e15) return 0;
  const std::int64_t digits = (static_cast<std::int64_t>(scaled * 2) + 1) >> 1;
  return static_cast<double>(digits) / power == magnitude ? static_cast<std::uint64_t>(digits) : 0;
}

std::optional<Decimal> short_decimal(double magnitude) {
  if (magnitude == 0) return Decimal{0, 1};
  const int bits = static_cast<int>(std::bit_cast<std::uint64_t>(magnitude) >> 52) - 1022;
  const int scale = std::clamp<int>(14 - (bits * 1233 >> 12), 1, kScaleMax);
  Decimal found{digits_at(magnitude, static_cast<unsigned>(scale)), scale};
  if (found.digits == 0) return std::nullopt;
  found.drop_zeros<8>();
  found.drop_zeros<4>();
  found.drop_zeros<2>();
  found.drop_zeros<1>();
  return found;
}

// The scale of the result may be negative.
Decimal shortest_decimal(double magnitude) {
  char text[kNumberTextRoom];
  const char* const end =
      std::to_chars(text, std::end(text), magnitude, std::chars_format::scientific).ptr;
  Decimal found{.scale = -1};
  const char* at = text;
  for (; *at != 'e'; ++at) {
    if (*at == '.') continue;
    found.digits = found.digits * 10 + static_cast<unsigned>(*at - '0');
    ++found.scale;
  }
  int exponent = 0;
  std::from_chars(at + (at[1] == '+' ? 2 : 1), end, exponent);
  found.scale -= exponent;
  return found;
}

// Returns the eight characters of a value below 10^8. Each step divides all parts of the word at
// once: into two groups of four digits, four pairs, and eight digits.
std::uint64_t eight_digits(std::uint64_t value) {
  const std::uint64_t fours = value / 10000 | value % 10000 << 32;
  const std::uint64_t hundreds = fours * 10486 >> 20 & 0x0000007f0000007f;
  const std::uint64_t pairs = hundreds | (fours - hundreds * 100) << 16;
  const std::uint64_t tens = pairs * 103 >> 10 & 0x000f000f000f000f;
  return tens | (pairs - tens * 10) << 8 | 0x3030303030303030;
}

// Writes exactly `count` digits, with leading zeros.
[[gnu::always_inline]] inline char* write_digits(char* to, std::uint64_t value, unsigned count) {
  const auto write_group = [&](std::uint64_t group, unsigned size) {
    store_to(to, eight_digits(group) >> (64 - 8 * size));
    to += size;
    count -= size;
  };
  if (count > 16) {
    write_group(value / kPowers[16], count - 16);
    value %= kPowers[16];
  }
  if (count > 8) {
    write_group(value / kPowers[8], count - 8);
    value %= kPowers[8];
  }
  write_group(value, count);
  return to;
}

char* write_with_exponent(char* to, Decimal number) {
  const unsigned count = digit_count(number.digits);
  write_digits(to + 1, number.digits, count);
  to[0] = to[1];
  to[1] = '.';
  to += count == 1 ? 1 : count + 1;
  *to++ = 'e';
  return std::to_chars(to, to + 4, static_cast<int>(count) - 1 - number.scale).ptr;
}

char* write_binary(char* to, const char* number) {
  if (tag_at(number) == kUnsigned)
    return std::to_chars(to, to + kNumberTextRoom, load<std::uint64_t>(number + 1)).ptr;
  const auto value = load<double>(number + 1);
  if (std::signbit(value)) *to++ = '-';
  if (value == 0) return std::copy_n("0.0", 3, to);
  return write_with_exponent(to, shortest_decimal(std::fabs(value)));
}

template <class... Format>
double through_text(Format... value_and_format) {
  char text[kNumberTextRoom];
  double value = 0;
  std::from_chars(text, std::to_chars(text, std::end(text), value_and_format...).ptr, value);
  return value;
}

struct BinaryFormat {
  int bits, exponent_max;

  double nearest(double value) const {
    if (value == 0) return value;
    const int unit = std::max(std::ilogb(value), 1 - exponent_max) - bits + 1;
    return std::ldexp(std::nearbyint(std::ldexp(value, -unit)), unit);
  }
};

}  // namespace

std::size_t encode_unsigned(char* to, std::uint64_t value) {
  if (value <= INT64_MAX) return encode_integer(to, static_cast<std::int64_t>(value));
  *to = kUnsigned;
  store_to(to + 1, value);
  return kWordValueBytes;
}

std::size_t encode_real(char* to, double value) {
  const double magnitude = std::fabs(value);
  const bool is_negative_zero = std::bit_cast<std::int64_t>(value) == INT64_MIN;
  if (magnitude < kPlainLimit && !is_negative_zero) {
    const std::optional<Decimal> guessed = short_decimal(magnitude);
    Decimal found = guessed ? *guessed : shortest_decimal(magnitude);
    for (; found.scale < 1; ++found.scale) found.digits *= 10;
    const std::int64_t sign = std::bit_cast<std::int64_t>(value) >> 63 | 1;
    if (const auto scale = static_cast<unsigned>(found.scale); scale <= kScaleMax)
      return encode_decimal(to, static_cast<std::int64_t>(found.digits) * sign, scale);
  }
  *to = kDouble;
  store_to(to + 1, value);
  return kWordValueBytes;
}

// Neighbours tend to have as many digits, so the scale of an earlier one is tried first. The first
// loop writes to fixed places, which lets the processor work on several numbers at once.
EncodedReals encode_reals(char* to, std::span<const double> values) {
  char words[kRealsMax][16];
  std::size_t loose = 0, widest = 0, text = 0;
  unsigned usual_scale = 1;
  for (std::size_t i = 0; i < values.size(); ++i) {
    unsigned scale = usual_scale;
    std::uint64_t digits = digits_at(std::fabs(values[i]), scale);
    std::size_t bytes = 0;
    if (digits != 0 && !needs_exponent(digits, scale)) [[likely]] {
      for (; digits % 10 == 0 && scale > 1; digits /= 10) --scale;
      const std::int64_t sign = std::bit_cast<std::int64_t>(values[i]) >> 63 | 1;
      bytes = encode_decimal(words[i], static_cast<std::int64_t>(digits) * sign, scale);
      text += std::max(digit_count(digits), scale + 1) + 1 + (sign < 0);
    } else {
      bytes = encode_real(words[i], values[i]);
      text += number_text_size(words[i]);
      if (tag_at(words[i]) >= kDecimal) usual_scale = scale_of(tag_at(words[i]));
    }
    loose += bytes;
    widest = std::max(widest, bytes);
  }
  const bool is_even = widest * values.size() <= loose + loose / 4;
  for (std::size_t i = 0; i < values.size(); ++i) {
    const Tag tag = tag_at(words[i]);
    store_to(to + 1, load<std::uint64_t>(words[i] + 1));
    *to = static_cast<char>(is_even ? tag + widest - kBytesByTag[tag] : std::size_t{tag});
    to += is_even ? widest : kBytesByTag[tag];
  }
  return {is_even ? widest * values.size() : loose, widest, text};
}

void widen_number(char* to, const char* number, std::size_t bytes) {
  const Tag tag = tag_at(number);
  const bool is_decimal = tag >= kDecimal;
  store_to(to + 1, is_decimal ? digits_of(number) : load<std::int64_t>(number + 1));
  *to = static_cast<char>(is_decimal ? (tag & ~7U) + bytes - 2 : std::size_t{tag});
}

// The loads overlap, so that none reaches beyond the value.
std::int64_t digits_of(const char* decimal) {
  const unsigned width = tag_at(decimal) % 8U + 1;
  if (width >= 4)
    return std::int64_t{load<std::int32_t>(decimal + width - 3)} << 8 * (width - 4) |
           load<std::uint32_t>(decimal + 1);
  if (width == 3) return load<std::int32_t>(decimal) >> 8;
  return load<std::int16_t>(decimal + width - 1) >> 8 * (2 - width);
}

double real_of(const char* number) {
  const Tag tag = tag_at(number);
  if (tag == kDouble) return load<double>(number + 1);
  if (tag == kUnsigned) return static_cast<double>(load<std::uint64_t>(number + 1));
  const std::int64_t digits = digits_of(number);
  if (magnitude_of(digits) >> 53 == 0)
    return static_cast<double>(digits) / kRealPowers[scale_of(tag)];
  char text[kNumberTextRoom];
  double value = 0;
  std::from_chars(text, write_number(text, number), value);
  return value;
}

[[gnu::flatten]] char* write_number(char* to, const char* number) {
  if (tag_at(number) < kDecimal) [[unlikely]]
    return write_binary(to, number);
  const std::int64_t digits = digits_of(number);
  const unsigned scale = scale_of(tag_at(number));
  std::uint64_t magnitude = magnitude_of(digits);
  *to = '-';
  to += digits < 0;
  if (scale == 0) return write_digits(to, magnitude, digit_count(magnitude));
  if (needs_exponent(magnitude, scale)) [[unlikely]]
    return write_with_exponent(to, {magnitude, static_cast<int>(scale)});
  if (scale >= kPowers.size() || magnitude < kPowers[scale]) {
    *to++ = '0';
  } else {
    const std::uint64_t whole = magnitude / kPowers[scale];
    to = write_digits(to, whole, digit_count(whole));
    magnitude -= whole * kPowers[scale];
  }
  *to++ = '.';
  return write_digits(to, magnitude, scale);
}

std::size_t number_text_size(const char* number) {
  if (const Tag tag = tag_at(number); tag >= kDecimal) {
    const std::int64_t digits = digits_of(number);
    const std::uint64_t magnitude = magnitude_of(digits);
    if (const unsigned scale = scale_of(tag); !needs_exponent(magnitude, scale))
      return std::max(digit_count(magnitude), scale + 1) + (scale != 0) + (digits < 0);
  }
  char text[kNumberTextRoom];
  return static_cast<std::size_t>(write_number(text, number) - text);
}

std::optional<double> round_to(Precision precision, double value) {
  if (!std::isfinite(value)) return std::nullopt;
  if (precision == Precision::fp64) return value;
  const BinaryFormat format = precision == Precision::fp16   ? BinaryFormat{11, 15}
                              : precision == Precision::bf16 ? BinaryFormat{8, 127}
                                                             : BinaryFormat{24, 127};
  const double rounded = format.nearest(value);
  if (std::fabs(rounded) >= std::ldexp(2.0, format.exponent_max)) return std::nullopt;
  if (precision == Precision::fp32)
    return through_text(static_cast<float>(rounded), std::chars_format::scientific);
  if (rounded == std::trunc(rounded)) return rounded;
  // As in Redis, a last digit that lies halfway is rounded away from zero.
  const double nudged = std::nextafter(rounded, 2 * rounded);
  for (int decimals = 0;; ++decimals) {
    const double shorter = through_text(nudged, std::chars_format::scientific, decimals);
    if (format.nearest(shorter) == rounded) return shorter;
  }
}

}  // namespace banyan::documents
