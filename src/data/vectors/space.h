// Space: the form of the vectors of one field, and how the distance between two of them is defined.
//
// Vocabulary   A *vector* is a sequence of little-endian elements, as a client sends it. The
//              distances are the squared Euclidean one, 1 minus the dot product, and 1 minus the
//              cosine.
// Threads      None; a value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

namespace banyan::vectors {

inline constexpr std::uint32_t kDimensionMax = 32768, kLinksMax = 512;

// The numbers of both are those in the files of RediSearch.
enum class Element : std::uint8_t { float32, float64, bfloat16, float16, int8, uint8 };
enum class Metric : std::uint8_t { l2, inner_product, cosine };
inline constexpr std::string_view kElementNames[] = {"FLOAT32", "FLOAT64", "BFLOAT16",
                                                     "FLOAT16", "INT8",    "UINT8"};
inline constexpr std::string_view kMetricNames[] = {"L2", "IP", "COSINE"};

struct Space {
  Element element = Element::float32;
  Metric metric = Metric::l2;
  std::uint32_t dimension = 0;

  std::size_t vector_bytes() const {
    constexpr std::size_t kSizes[] = {4, 8, 2, 2, 1, 1};
    return kSizes[std::to_underlying(element)] * dimension;
  }
  bool operator==(const Space&) const = default;
};

struct GraphOptions {
  Space space = {};
  // The links of a node on each upper level. It has twice as many on the lowest one. With 0, there
  // is no graph, and every search compares all vectors.
  std::uint32_t links = 0;
  std::uint32_t build_width = 0;  // the candidates from which a node's links are chosen
  bool operator==(const GraphOptions&) const = default;
};

}  // namespace banyan::vectors
