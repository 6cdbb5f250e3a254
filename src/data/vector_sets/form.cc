#include "data/vector_sets/form.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include "data/vectors/elements.h"
#include "data/vectors/kernels/kernels.h"

namespace banyan::vector_sets {
namespace {

constexpr float kIntegerMax = 127;

bool has_bit(Bytes bits, std::size_t i) {
  return (static_cast<unsigned char>(bits[i / 8]) >> (i % 8) & 1U) != 0;
}

// The squares are added in groups of four, which gives the rounding of Redis.
float squared_length(std::span<const float> vector) {
  float sum = 0;
  while (!vector.empty()) {
    const std::size_t count = vector.size() >= 4 ? 4 : 1;
    float group = 0;
    for (const float each : vector.first(count)) group += each * each;
    sum += group;
    vector = vector.subspan(count);
  }
  return sum;
}

// The compiler vectorises the inner loop, because its length is fixed.
std::int32_t dot_of_bytes(Bytes first, Bytes second) {
  constexpr std::size_t kBlock = 32;
  const auto product = [&](std::size_t i) {
    return static_cast<std::int8_t>(first[i]) * static_cast<std::int8_t>(second[i]);
  };
  std::int32_t sum = 0;
  std::size_t at = 0;
  for (; at + kBlock <= first.size(); at += kBlock)
    for (std::size_t i = 0; i < kBlock; ++i) sum += product(at + i);
  for (; at < first.size(); ++at) sum += product(at);
  return sum;
}

int differing_bits(Bytes first, Bytes second) {
  int count = 0;
  for (std::size_t at = 0; at < first.size(); at += sizeof(std::uint64_t))
    count += std::popcount(load<std::uint64_t>(&first[at]) ^ load<std::uint64_t>(&second[at]));
  return count;
}

}  // namespace

std::string stored_vector(Bytes components, Scale scale) {
  std::string stored(components);
  stored.append(reinterpret_cast<const char*>(&scale), sizeof scale);
  return stored;
}

bool Form::is_valid() const {
  return dimension >= 1 && dimension <= kDimensionMax && input_dimension <= kDimensionMax &&
         (input_dimension == 0 || input_dimension >= dimension) && links >= kLinksMin &&
         links <= kLinksMax && quantisation <= Quantisation::bit;
}

const char* Form::quantisation_name() const {
  return quantisation == Quantisation::none   ? "f32"
         : quantisation == Quantisation::int8 ? "int8"
                                              : "bin";
}

std::size_t Form::stored_bytes() const {
  const std::size_t count = dimension;
  if (quantisation == Quantisation::bit) return (count + 63) / 64 * 8 + sizeof(Scale);
  return count * (quantisation == Quantisation::none ? sizeof(float) : 1) + sizeof(Scale);
}

float Form::projection_at(std::uint32_t row, std::uint32_t column) const {
  const auto size = static_cast<float>(1 / std::sqrt(static_cast<double>(input_dimension)));
  return std::popcount(row & column) % 2 == 0 ? size : -size;
}

std::vector<float> Form::project(std::span<const float> input) const {
  const float entries[] = {projection_at(0, 0), projection_at(1, 1)};
  std::vector<float> output(dimension);
  for (std::uint32_t row = 0; row < dimension; ++row)
    for (std::uint32_t column = 0; column < input_dimension; ++column)
      output[row] += entries[__builtin_parity(row & column)] * input[column];
  return output;
}

std::string Form::store(std::vector<float> vector) const {
  Scale scale;
  if (const float square = squared_length(vector); square != 0) {
    scale.length = std::sqrt(square);
    for (float& each : vector) each /= scale.length;
  }
  std::string components(stored_bytes() - sizeof scale, '\0');
  if (quantisation == Quantisation::none) {
    std::memcpy(components.data(), vector.data(), components.size());
  } else if (quantisation == Quantisation::bit) {
    for (std::size_t i = 0; i < vector.size(); ++i)
      if (vector[i] > 0) components[i / 8] = static_cast<char>(components[i / 8] | 1 << (i % 8));
  } else {
    for (const float each : vector) scale.range = std::max(scale.range, std::abs(each));
    const float factor = scale.range == 0 ? 0 : kIntegerMax / scale.range;
    for (std::size_t i = 0; i < vector.size(); ++i)
      if (const float integer = std::round(vector[i] * factor); std::abs(integer) <= kIntegerMax)
        components[i] = static_cast<char>(static_cast<std::int8_t>(integer));
  }
  return stored_vector(components, scale);
}

std::vector<float> Form::restore(Bytes stored) const {
  const Scale scale = scale_of(stored);
  std::vector<float> vector(dimension);
  for (std::size_t i = 0; i < vector.size(); ++i) {
    if (quantisation == Quantisation::bit)
      vector[i] = has_bit(stored, i) ? 1 : -1;
    else if (quantisation == Quantisation::none)
      vector[i] = load<float>(&stored[i * sizeof(float)]) * scale.length;
    else
      vector[i] = static_cast<float>(static_cast<std::int8_t>(stored[i])) * scale.range /
                  kIntegerMax * scale.length;
  }
  return vector;
}

float Form::distance(Bytes first, Bytes second) const {
  const Bytes a = components_of(first), b = components_of(second);
  float result = 0;
  if (quantisation == Quantisation::bit) {
    result = static_cast<float>(differing_bits(a, b)) * 2 / static_cast<float>(dimension);
  } else if (quantisation == Quantisation::int8) {
    const float steps =
        scale_of(first).range / kIntegerMax * (scale_of(second).range / kIntegerMax);
    result = 1 - static_cast<float>(dot_of_bytes(a, b)) * steps;
  } else {
    result = 1 - vectors::kernels().dot(a.data(), b.data(), dimension);
  }
  return result < 2 ? std::max(result, 0.0F) : 2;
}

vectors::Space Form::space() const {
  return {quantisation == Quantisation::none ? vectors::Element::float32 : vectors::Element::int8,
          vectors::Metric::cosine, dimension};
}

std::string Form::in_space(Bytes stored) const {
  if (quantisation != Quantisation::bit && vectors::is_valid(space(), components_of(stored)))
    return std::string(components_of(stored));
  std::string vector(space().vector_bytes(), '\0');
  for (std::size_t i = 0; quantisation == Quantisation::bit && i < vector.size(); ++i)
    vector[i] = static_cast<char>(has_bit(stored, i) ? 1 : -1);
  return vector;
}

}  // namespace banyan::vector_sets
