// Coder: turns vectors into short *codes*, from which their distances can be estimated.
//
// How it works  A code stands for `offset + step * integer` in each dimension, with an offset and a
//               step of its own. The integers have 4 bits in a graph with many dimensions, and 8
//               bits otherwise. The eight elements that lie farthest from the mean are *exceptions*
//               with 16 bits, because embeddings often have a few huge ones. With very few
//               dimensions, the code is the floats themselves.
//               A *target* is the vector to which distances are estimated. It has 16 bits
//               throughout.
// Vocabulary    An *estimate* orders vectors as the metric does, but has another scale. For the
//               cosine, it is the squared Euclidean distance between the normalised vectors.
// Threads       Any; the object does not change.
#pragma once

#include <span>
#include <vector>

#include "base/bytes.h"
#include "data/vectors/kernels/kernels.h"
#include "data/vectors/space.h"

namespace banyan::vectors {

// The figures at the beginning of a code.
struct CodeHead {
  float mean = 0, step = 0;
  float error = 0;       // the Euclidean distance between the code and its vector
  float spread = 0;      // the sum of the squared distances of the integers from their mean
  std::int32_t sum = 0;  // of the integers
};

struct Target {
  bool is_product = false;  // whether estimates are inner products, or else Euclidean distances
  CodeHead head;
  std::vector<std::int16_t> integers;
  std::vector<float> floats;  // if the codes are floats
};

class Coder {
 public:
  explicit Coder(const GraphOptions& options);

  const Space& space() const { return space_; }
  std::size_t code_bytes() const;
  void encode(Bytes vector, char* code) const;
  Target target_of(Bytes vector) const;
  void unpack(const char* code, Target& target) const;  // keeps `is_product`

  float estimate(const Target& target, const char* code) const;
  // Returns the standard deviation of this estimate from one without rounding errors.
  double deviation(const Target& target, const char* code, float estimate) const;
  // Returns a distance that the exact one is not below. That is certain without a graph. With one,
  // it holds for all but about one vector in a thousand.
  double least_distance(const Target& target, const char* code, float estimate) const;

 private:
  friend class Probe;
  static constexpr std::size_t kExceptions = 8;
  struct Exception {
    std::uint16_t dimension;
    std::int16_t integer;
  };
  static constexpr std::size_t kPackedAt = sizeof(CodeHead) + kExceptions * sizeof(Exception);

  std::vector<float> prepare(Bytes vector) const;
  double length_behind(const CodeHead& head) const;
  void quantise(std::span<float> floats, char* code) const;
  CodeHead describe(double offset, double step, std::span<const std::int16_t> integers) const;

  Space space_;
  Kernels kernels_;
  unsigned bits_;  // 0 if the codes are floats
  Kernels::OfPacked packed_;
  std::size_t words_;
  double share_of_error_;  // that is expected along any one direction
  double per_dimension_;
};

// Probe: the vector of a query. The coder and the vector must outlive it.
class Probe {
 public:
  Probe(const Coder& coder, Bytes vector);

  const Target& target() const { return target_; }
  double distance_to(Bytes vector) const;

 private:
  const Coder& coder_;
  const Bytes vector_;
  const Target target_;
  std::vector<float> floats_;
  double length_;
};

}  // namespace banyan::vectors
