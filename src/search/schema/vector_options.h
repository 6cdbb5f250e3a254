// VectorOptions: the words that follow VECTOR in the definition of a field.
//
// Invariants   Parsing words() gives equal options.
// Threads      None; a value.
#pragma once

#include "data/vectors/space.h"
#include "search/schema/arguments.h"

namespace banyan::search {

inline constexpr std::int64_t kWidthMax = 1'000'000;

struct VectorOptions {
  vectors::GraphOptions graph = {};
  // The defaults of queries: EF_RUNTIME and EPSILON.
  std::uint32_t extra_width = 100;
  double epsilon = 0.01;

  bool is_flat() const { return graph.links == 0; }
  Words words() const;
  bool operator==(const VectorOptions&) const = default;
};

Result<VectorOptions> parse_vector_options(Arguments& arguments);

}  // namespace banyan::search
