// An element of a vector set as one command that restores it exactly, which the floats of an
// ordinary VADD could not. Active sites merge such commands, and slot moves send them. Only Banyan
// understands them.
//
// Layout    VADD key STORED <form and stored vector> name SETATTR attributes [EF width]
//           Without EF, the element is linked by later commands, so that a whole set arrives
//           quickly.
// Threads   None; pure functions.
#pragma once

#include "data/vector_sets/vector_set.h"

namespace banyan::vector_sets {

inline constexpr Bytes kStoredWord = "STORED";
inline constexpr std::size_t kPackedWord = 3, kNameWord = 4;

// `level` is that of the element in the graph.
inline std::string pack(const Form& form, Bytes vector, std::optional<unsigned> level = {}) {
  const std::uint32_t figures[] = {
      form.dimension, form.input_dimension, form.links,
      (level ? *level + 1 : 0) << 8 | std::to_underlying(form.quantisation)};
  return std::string(reinterpret_cast<const char*>(figures), sizeof figures).append(vector);
}

struct Unpacked {
  Form form;
  Bytes vector;
  std::optional<unsigned> level;
};
inline std::optional<Unpacked> unpack(Bytes packed) {
  if (packed.size() < 16) return std::nullopt;
  const auto figure = [&](std::size_t i) { return load<std::uint32_t>(&packed[4 * i]); };
  const Form form{figure(0), figure(1), figure(2), static_cast<Quantisation>(figure(3) & 0xff)};
  if (!form.is_valid() || packed.size() != 16 + form.stored_bytes()) return std::nullopt;
  const unsigned level = figure(3) >> 8;
  return Unpacked{form, packed.substr(16), level != 0 ? std::optional(level - 1) : std::nullopt};
}

// The result refers to its arguments. `packed` is the result of pack().
inline std::vector<Bytes> exact_command(Bytes key, Bytes packed, const Element& element) {
  return {"VADD", key, kStoredWord, packed, element.name(), "SETATTR", element.attributes()};
}

}  // namespace banyan::vector_sets
