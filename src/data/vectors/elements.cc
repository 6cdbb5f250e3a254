#include "data/vectors/elements.h"

#include <bit>
#include <cfloat>
#include <cmath>

#include "base/packing.h"

namespace banyan::vectors {
namespace {

// Multiplying by this power of two moves the exponent of a float16 to that of a float, and back.
constexpr float kBiasOfHalves = 0x1p112F;

float float_of_half(std::uint16_t half) {
  const float size = std::bit_cast<float>((half & 0x7fffU) << 13) * kBiasOfHalves;
  return (half & 0x8000) != 0 ? -size : size;
}

// Drops the lowest bits, and rounds to the nearest even number.
std::uint32_t round_away(std::uint32_t bits, unsigned count) {
  return (bits + (1U << (count - 1)) - 1 + (bits >> count & 1)) >> count;
}

// An element is infinite or NaN if all bits of its exponent are set.
template <class Bits>
bool has_full_exponent(Bytes vector, Bits exponent) {
  constexpr std::size_t kBlockBytes = 64;  // the compiler vectorises a loop of a fixed length
  const auto is_full = [&](std::size_t at) -> Bits {
    return (load<Bits>(vector.data() + at) & exponent) == exponent ? 1 : 0;
  };
  Bits found = 0;
  std::size_t at = 0;
  for (; at + kBlockBytes <= vector.size(); at += kBlockBytes)
    for (std::size_t i = 0; i < kBlockBytes; i += sizeof(Bits)) found |= is_full(at + i);
  for (; at < vector.size(); at += sizeof(Bits)) found |= is_full(at);
  return found != 0;
}

template <class Stored, class Number, class Convert>
void decode_each(Bytes vector, std::vector<Number>& numbers, const Convert& convert) {
  for (std::size_t i = 0; i < numbers.size(); ++i)
    numbers[i] = static_cast<Number>(convert(load<Stored>(vector.data() + i * sizeof(Stored))));
}

}  // namespace

bool is_valid(const Space& space, Bytes vector) {
  if (vector.size() != space.vector_bytes()) return false;
  switch (space.element) {
    case Element::float32:
      return !has_full_exponent<std::uint32_t>(vector, 0x7f800000);
    case Element::bfloat16:
      return !has_full_exponent<std::uint16_t>(vector, 0x7f80);
    case Element::float16:
      return !has_full_exponent<std::uint16_t>(vector, 0x7c00);
    case Element::float64:
      for (std::size_t at = 0; at < vector.size(); at += sizeof(double))
        if (!(std::abs(load<double>(vector.data() + at)) <= FLT_MAX)) return false;
      break;
    case Element::int8:
    case Element::uint8:
      break;
  }
  return true;
}

bool append_element(Element element, double number, std::string& vector) {
  if (!(std::abs(number) <= FLT_MAX)) return false;
  const auto single = static_cast<float>(number);
  switch (element) {
    case Element::float32:
      return pack_fixed(vector, single), true;
    case Element::float64:
      return pack_fixed(vector, number), true;
    case Element::bfloat16: {
      const std::uint32_t bits = round_away(std::bit_cast<std::uint32_t>(single), 16);
      return pack_fixed(vector, static_cast<std::uint16_t>(bits)), (bits & 0x7f80) != 0x7f80;
    }
    case Element::float16: {
      const auto size = std::bit_cast<std::uint32_t>(std::abs(single) / kBiasOfHalves);
      const std::uint32_t bits = round_away(size, 13);
      pack_fixed(vector, static_cast<std::uint16_t>(bits | (single < 0 ? 0x8000U : 0U)));
      return bits < 0x7c00;
    }
    case Element::int8:
    case Element::uint8:
      break;
  }
  const double least = element == Element::int8 ? -128 : 0;
  if (number < least || number > least + 255 || number != std::trunc(number)) return false;
  vector.push_back(static_cast<char>(static_cast<int>(number)));
  return true;
}

template <class Number>
void decode(const Space& space, Bytes vector, std::vector<Number>& numbers) {
  numbers.resize(space.dimension);
  const auto same = [](auto number) { return number; };
  switch (space.element) {
    case Element::float32:
      if constexpr (sizeof(Number) == sizeof(float))
        return void(std::memcpy(numbers.data(), vector.data(), space.vector_bytes()));
      return decode_each<float>(vector, numbers, same);
    case Element::float64:
      return decode_each<double>(vector, numbers, same);
    case Element::bfloat16:
      return decode_each<std::uint16_t>(
          vector, numbers, [](std::uint32_t bits) { return std::bit_cast<float>(bits << 16); });
    case Element::float16:
      return decode_each<std::uint16_t>(vector, numbers, float_of_half);
    case Element::int8:
      return decode_each<std::int8_t>(vector, numbers, same);
    case Element::uint8:
      return decode_each<std::uint8_t>(vector, numbers, same);
  }
}

template void decode(const Space&, Bytes, std::vector<float>&);
template void decode(const Space&, Bytes, std::vector<double>&);

}  // namespace banyan::vectors
