// Form: what all elements of a vector set have in common, and the arithmetic on their vectors.
//
// Vocabulary   A *stored vector* is normalised and quantised exactly as in Redis, so that both give
//              the same replies and files. Its components are followed by two floats, which are the
//              original length and the *range*, the magnitude that the integer 127 stands for.
// Threads      None; a value.
#pragma once

#include <compare>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "data/vectors/space.h"

namespace banyan::vector_sets {

inline constexpr std::uint32_t kDimensionMax = 65536, kLinksMin = 4, kLinksMax = 4096;
inline constexpr std::uint32_t kDefaultLinks = 16;

// The numbers are those in the files of Redis.
enum class Quantisation : std::uint8_t { none, int8, bit };

struct Scale {
  float length = 1, range = 0;
};
inline Scale scale_of(Bytes stored) { return load<Scale>(stored.end() - sizeof(Scale)); }
inline Bytes components_of(Bytes stored) { return stored.substr(0, stored.size() - sizeof(Scale)); }
std::string stored_vector(Bytes components, Scale scale);

struct Form {
  std::uint32_t dimension = 0;
  std::uint32_t input_dimension = 0;  // before the projection, or 0 if there is none
  std::uint32_t links = kDefaultLinks;
  Quantisation quantisation = Quantisation::int8;

  auto operator<=>(const Form&) const = default;
  bool is_valid() const;
  const char* quantisation_name() const;
  std::size_t stored_bytes() const;

  // An entry of the matrix of the projection, which is a part of a Hadamard matrix.
  float projection_at(std::uint32_t row, std::uint32_t column) const;
  std::vector<float> project(std::span<const float> input) const;

  std::string store(std::vector<float> vector) const;
  std::vector<float> restore(Bytes stored) const;
  // Returns 1 minus the cosine, or its estimate from the bits. The result lies between 0 and 2,
  // also for the infinite and undefined numbers that Redis accepts.
  float distance(Bytes first, Bytes second) const;

  vectors::Space space() const;
  // Returns the vector of that space which stands for a stored one.
  std::string in_space(Bytes stored) const;
};

}  // namespace banyan::vector_sets
