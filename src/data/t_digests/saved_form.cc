// Saves and loads t-digests.
#include <algorithm>
#include <cmath>

#include "data/t_digests/t_digest.h"

namespace banyan::t_digests {
namespace {

bool is_whole_between(double value, double least, double most) {
  return value >= least && value <= most && value == std::floor(value);
}

// The sums of the weights in the file are not used, because the nodes determine them.
class TDigestLoader final : public encodings::FigureLoader<TDigest> {
 public:
  Result<bool> step(encodings::FigureReader& in) override {
    if (!count_) {
      TRY_DO(read_header(in));
    } else if (figures_read_ < *count_) {
      TRY_DO(read_mean(in));
    } else {
      TRY_DO(read_weight(in));
    }
    return figures_read_ == 2 * *count_;
  }
  TDigest take() override {
    // RedisBloom has such nodes after it has loaded a digest with one observation.
    std::erase_if(nodes_, [](const Node& node) { return node.weight == 0; });
    if (nodes_.empty())
      figures_ = {.compression = figures_.compression, .compressions = figures_.compressions};
    return TDigest(figures_, std::move(nodes_));
  }
  std::size_t forget() override {
    is_forgotten_ = true;
    return std::exchange(nodes_, {}).capacity() * sizeof(Node);
  }

 private:
  Result<> read_header(encodings::FigureReader& in) {
    TRY(const double compression, in.real());
    TRY(const double min, in.real());
    TRY(const double max, in.real());
    TRY(const std::uint64_t capacity, in.number());
    TRY(const std::uint64_t merged, in.number());
    TRY(const std::uint64_t unmerged, in.number());
    TRY(const std::uint64_t compressions, in.number());
    TRY_DO(in.real());
    TRY_DO(in.real());
    if (!is_whole_between(compression, 1, kCompressionMax))
      return in.corrupt("the compression of a t-digest is out of range");
    figures_ = {static_cast<std::uint32_t>(compression), compressions, min + 0.0, max + 0.0};
    if (capacity != capacity_for(figures_.compression) || merged > capacity)
      return in.corrupt("the capacity of a t-digest does not fit its compression or its nodes");
    if (merged + unmerged > 0 && !(std::isfinite(min) && std::isfinite(max) && min <= max))
      return in.corrupt("the minimum or the maximum of a t-digest is invalid");
    // RedisBloom saves no node for a single observation, but the minimum has its value.
    if (unmerged > 0 && (unmerged > 1 || merged > 0))
      return in.corrupt("a t-digest lacks its unmerged nodes");
    if (unmerged == 1) nodes_.push_back({figures_.min});
    count_ = merged;
    return {};
  }

  Result<> read_mean(encodings::FigureReader& in) {
    TRY(const double mean, in.real());
    if (std::isnan(mean)) return in.corrupt("a mean of a t-digest is not a number");
    if (!is_forgotten_) nodes_.push_back({std::clamp(mean + 0.0, figures_.min, figures_.max)});
    ++figures_read_;
    return {};
  }

  Result<> read_weight(encodings::FigureReader& in) {
    constexpr std::uint64_t kSumMax = 3ULL << 62;  // leaves room for rounding
    TRY(const double weight, in.real());
    if (!is_whole_between(weight, 0, 0x1p63) || static_cast<std::uint64_t>(weight) > kSumMax - sum_)
      return in.corrupt("a weight of a t-digest is out of range");
    sum_ += static_cast<std::uint64_t>(weight);
    if (!is_forgotten_) nodes_[figures_read_ - *count_].weight = weight;
    ++figures_read_;
    return {};
  }

  TDigest::Figures figures_;
  std::optional<std::uint64_t> count_;        // of the nodes in the file
  std::uint64_t figures_read_ = 0, sum_ = 0;  // of the means and weights; of the weights
  Nodes nodes_;
  bool is_forgotten_ = false;
};

}  // namespace

// RedisBloom reads only merged nodes, so all nodes are saved as such.
void save(encodings::FigureWriter& out, const TDigest& digest) {
  if (out.notes() == nullptr) out.notes() = std::make_shared<Nodes>(digest.sorted_nodes());
  const Nodes& nodes = *static_cast<const Nodes*>(out.notes().get());
  const TDigest::Figures& figures = digest.figures();
  out.real(figures.compression);
  out.real(figures.min);
  out.real(figures.max);
  out.number(capacity_for(figures.compression));
  out.number(nodes.size());
  out.number(0);
  out.number(figures.compressions);
  out.real(static_cast<double>(digest.observations()));
  out.real(0);
  for (const auto figure : {&Node::mean, &Node::weight})
    out.rows(nodes.size(), [&](std::size_t i) -> std::size_t {
      out.real(nodes[i].*figure);
      return 0;
    });
}

encodings::LoaderOf<TDigest> t_digest_loader(std::uint64_t /*version*/) {
  return std::make_unique<TDigestLoader>();
}

}  // namespace banyan::t_digests
