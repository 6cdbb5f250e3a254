#include "data/t_digests/distribution.h"

#include <algorithm>
#include <cmath>

namespace banyan::t_digests {
namespace {

// The difference of two finite doubles can be infinite, so these two functions also have a form
// that avoids it.
double interpolate(double from, double to, double share) {
  const double width = to - from;
  return std::clamp(std::isfinite(width) ? from + width * share : from * (1 - share) + to * share,
                    from, to);
}

double share_of(double value, double from, double to) {
  if (from == to) return 0;
  const double width = to - from;
  return std::isfinite(width) ? (value - from) / width
                              : (value / 2 - from / 2) / (to / 2 - from / 2);
}

}  // namespace

Distribution::Distribution(Nodes nodes, double min, double max)
    : nodes_(std::move(nodes)), starts_(nodes_.size() + 1), min_(min), max_(max) {
  for (std::size_t i = 0; i < nodes_.size(); ++i) starts_[i + 1] = starts_[i] + nodes_[i].weight;
}

std::size_t Distribution::memory_bytes() const {
  return sizeof *this + nodes_.capacity() * sizeof(Node) + starts_.capacity() * sizeof(double);
}

Distribution::Point Distribution::start_of_gap(std::size_t gap) const {
  if (gap == 0) return {nodes_[0].weight == 1 ? 0.0 : 1.0, min_};
  const Node& node = nodes_[gap - 1];
  return {starts_[gap - 1] + std::max(1.0, node.weight / 2), node.mean};
}

Distribution::Point Distribution::end_of_gap(std::size_t gap) const {
  if (gap == nodes_.size()) return {total() - (nodes_.back().weight == 1 ? 0 : 1), max_};
  const Node& node = nodes_[gap];
  return {starts_[gap] + (node.weight == 1 ? 0 : node.weight / 2), node.mean};
}

double Distribution::value_at(double position) const {
  if (position < 1) return min_;
  if (position >= total() - 1) return max_;
  const auto after = std::ranges::upper_bound(starts_, position);
  const auto i = static_cast<std::size_t>(after - starts_.begin()) - 1;
  if (nodes_[i].weight == 1) return nodes_[i].mean;
  const std::size_t gap = position < end_of_gap(i).position ? i : i + 1;
  const Point from = start_of_gap(gap), to = end_of_gap(gap);
  return interpolate(from.value, to.value, share_of(position, from.position, to.position));
}

double Distribution::position_of(double value) const {
  if (value < min_) return 0;
  if (value > max_) return total();
  const auto equal = std::ranges::equal_range(nodes_, value, {}, &Node::mean);
  const auto gap = static_cast<std::size_t>(equal.begin() - nodes_.begin());
  if (!equal.empty()) return (starts_[gap] + starts_[gap + equal.size()]) / 2;
  if (value == min_) return 0.5;
  if (value == max_) return total() - 0.5;
  const Point from = start_of_gap(gap), to = end_of_gap(gap);
  return from.position + (to.position - from.position) * share_of(value, from.value, to.value);
}

double Distribution::trimmed_mean(double low, double high) const {
  const double begin = std::floor(total() * low), end = std::ceil(total() * high);
  if (end <= begin) return value_at(begin);
  const auto mean_with = [&](double scale) {
    double sum = 0;
    for (std::size_t i = 0; i < nodes_.size() && starts_[i] < end; ++i) {
      const double inside = std::min(starts_[i + 1], end) - std::max(starts_[i], begin);
      if (inside > 0) sum += nodes_[i].mean * scale * inside;
    }
    return sum / (end - begin) / scale;
  };
  const double mean = mean_with(1);
  return std::clamp(std::isfinite(mean) ? mean : mean_with(0x1p-66), min_, max_);
}

}  // namespace banyan::t_digests
