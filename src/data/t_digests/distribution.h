// Distribution: estimates ranks and quantiles from the compressed nodes of a t-digest.
//
// Vocabulary   The observations lie in ascending order on a scale of *positions* from 0 to total().
//              Each node covers as much of that scale as it weighs. A single observation has its
//              value over all of its part. A heavier node has its mean in the middle of its part,
//              and the values from there to its neighbours are interpolated.
// Threads      None.
#pragma once

#include <vector>

namespace banyan::t_digests {

// A node stands for `weight` observations, which is a whole number.
struct Node {
  double mean = 0, weight = 1;
};
using Nodes = std::vector<Node>;

class Distribution {
 public:
  // Requires: there is a node, and the means ascend from at least `min` to at most `max`.
  Distribution(Nodes nodes, double min, double max);

  const Nodes& nodes() const { return nodes_; }
  double total() const { return starts_.back(); }
  std::size_t memory_bytes() const;

  double value_at(double position) const;
  // Returns the number of smaller observations, plus half of the number of equal ones.
  double position_of(double value) const;
  // Returns the mean of the observations between two quantiles. Requires: 0 <= low < high <= 1.
  double trimmed_mean(double low, double high) const;

 private:
  struct Point {
    double position, value;
  };
  // The values between these two points are interpolated. Gap 0 precedes the first node.
  Point start_of_gap(std::size_t gap) const;
  Point end_of_gap(std::size_t gap) const;

  Nodes nodes_;
  std::vector<double> starts_;  // the position of each node, and then the total
  double min_, max_;
};

}  // namespace banyan::t_digests
