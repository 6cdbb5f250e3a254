#include "data/t_digests/t_digest.h"

#include <algorithm>
#include <bit>

#include "base/spare_room.h"
#include "json/writer.h"

namespace banyan::t_digests {
namespace {

constexpr auto kPrecedes = [](const Node& a, const Node& b) {
  return a.mean < b.mean || (a.mean == b.mean && a.weight < b.weight);
};

void sort_nodes(Nodes& nodes) {
  if (!std::ranges::is_sorted(nodes, kPrecedes)) std::ranges::sort(nodes, kPrecedes);
}

std::uint64_t weight_of(const Nodes& nodes) {
  std::uint64_t sum = 0;
  for (const Node& node : nodes) sum += static_cast<std::uint64_t>(node.weight);
  return sum;
}

// Both sequences are sorted. They are merged from their ends, so that no second array is needed.
template <class Item>
void merge_into(Nodes& nodes, const std::vector<Item>& more) {
  auto kept = static_cast<std::ptrdiff_t>(nodes.size());
  nodes.resize(nodes.size() + more.size());
  auto to = nodes.end();
  for (auto item = more.rbegin(); item != more.rend(); ++item) {
    const Node node{*item};
    while (kept > 0 && kPrecedes(node, nodes.begin()[kept - 1])) *--to = nodes.begin()[--kept];
    *--to = node;
  }
}

// Each mean is scaled before it is added, so that the sum cannot overflow. Adding 0 turns -0 into
// 0, because the order of two equal nodes must not matter.
Node combined(std::span<const Node> group, double weight) {
  if (group.size() == 1) return group[0];
  const double share = 1 / weight;
  double mean = 0;
  for (const Node& node : group) mean += node.mean * (node.weight * share);
  return {std::clamp(mean, group.front().mean, group.back().mean) + 0.0, weight};
}

// A group may weigh `coarseness` * q * (1 - q) of the total, for the quantiles q of both its edges.
// The first and the last node stay alone.
Nodes combine_neighbours(std::span<const Node> nodes, double total, double coarseness) {
  const double factor = coarseness / total;
  const auto limit_at = [&](double position) {
    return factor * position * std::max(1.0, total - position);
  };
  Nodes result;
  result.reserve(nodes.size());
  double start = 0;
  for (std::size_t first = 0, end = 1; first < nodes.size(); first = end++) {
    const double limit = limit_at(start);
    double weight = nodes[first].weight;
    for (; end + 1 < nodes.size(); ++end) {
      const double more = weight + nodes[end].weight;
      if (more > limit || more > limit_at(start + more)) break;
      weight = more;
    }
    result.push_back(combined(nodes.subspan(first, end - first), weight));
    start += weight;
  }
  return result;
}

// The number of bits takes the place of a logarithm, whose last digit depends on the library. The
// nodes are about a quarter as heavy as those of RedisBloom, and fill about a third of the
// capacity. Only a tiny compression with very many observations needs more than one round.
Nodes compressed(const Nodes& nodes, std::uint64_t observations, std::uint32_t compression) {
  const auto total = static_cast<double>(observations);
  double coarseness = static_cast<double>(std::bit_width(observations)) / compression;
  Nodes result = combine_neighbours(nodes, total, coarseness);
  while (result.size() > capacity_for(compression) * 3 / 4)
    result = combine_neighbours(result, total, coarseness *= 2);
  sort_nodes(result);  // nodes with equal means may have new weights
  free_spare_room(result);
  return result;
}

}  // namespace

TDigest::TDigest(const Figures& figures, Nodes nodes)
    : figures_(figures), observations_(weight_of(nodes)), nodes_(std::move(nodes)) {
  sort_nodes(nodes_);
}

std::optional<TDigest> TDigest::merged(std::uint32_t compression,
                                       std::span<const TDigest* const> sources) {
  TDigest all({.compression = compression});
  for (const TDigest* source : sources) {
    if (source->observations_ == 0) continue;
    if (!all.has_room_for(source->observations_)) return std::nullopt;
    if (all.nodes_.size() > all.nodes_max()) all.compress();
    merge_into(all.nodes_, source->distribution().nodes());
    all.observations_ += source->observations_;
    all.figures_.min = std::min(all.figures_.min, source->figures_.min);
    all.figures_.max = std::max(all.figures_.max, source->figures_.max);
  }
  if (all.observations_ > 0) all.compress();
  return all;
}

std::uint32_t TDigest::effective_compression() const {
  return std::min(figures_.compression, kEffectiveCompressionMax);
}

std::size_t TDigest::single_count() const {
  return added_.size() + static_cast<std::size_t>(std::ranges::count(nodes_, 1.0, &Node::weight));
}

Nodes TDigest::sorted_nodes() const {
  TDigest other = copy();
  other.sort_in();
  return std::move(other.nodes_);
}

void TDigest::sort_in() const {
  std::ranges::sort(added_);
  if (node_count() > nodes_.capacity())
    nodes_.reserve(std::max(node_count(), std::min(2 * node_count(), nodes_max())));
  merge_into(nodes_, added_);
  added_.clear();
}

const Distribution& TDigest::distribution() const {
  if (distribution_ == nullptr) {
    sort_in();
    Nodes nodes = compressed(nodes_, observations_, effective_compression());
    distribution_ = std::make_unique<Distribution>(std::move(nodes), figures_.min, figures_.max);
  }
  return *distribution_;
}

// Weights above 2^53 are rounded when they are combined, so the observations are counted again.
void TDigest::compress() {
  sort_in();
  nodes_ = compressed(nodes_, observations_, effective_compression());
  free_spare_room(added_);
  observations_ = weight_of(nodes_);
  ++figures_.compressions;
}

void TDigest::add(double value) {
  value += 0.0;  // turns -0 into 0
  if (node_count() >= nodes_max()) compress();
  distribution_.reset();
  added_.push_back(value);
  ++observations_;
  figures_.min = std::min(figures_.min, value);
  figures_.max = std::max(figures_.max, value);
}

void TDigest::replace_by(TDigest other) {
  other.loan_ = std::move(loan_);
  *this = std::move(other);
}

TDigest TDigest::copy() const {
  TDigest other(figures_);
  other.observations_ = observations_;
  other.nodes_ = nodes_;
  other.added_ = added_;
  return other;
}

std::size_t TDigest::memory_bytes() const {
  return sizeof *this + nodes_.capacity() * sizeof(Node) + added_.capacity() * sizeof(double) +
         (distribution_ != nullptr ? distribution_->memory_bytes() : 0);
}

std::shared_ptr<encodings::Loan> TDigest::share_with(TDigest& reader) {
  encodings::Loan::begin(loan_);
  reader = copy();
  return loan_;
}

void TDigest::write_json(json::Writer& out) const {
  const auto write_node = [](json::Writer& to, const Node& node) {
    to.array({node.mean, static_cast<std::uint64_t>(node.weight)});
  };
  const auto extreme = [this](double value) {
    return observations_ > 0 ? std::optional(value) : std::nullopt;
  };
  const Nodes nodes = sorted_nodes();
  out.object({{"compression", figures_.compression},
              {"observations", observations_},
              {"min", extreme(figures_.min)},
              {"max", extreme(figures_.max)},
              {"nodes", json::list(nodes, write_node)}});
}

}  // namespace banyan::t_digests
