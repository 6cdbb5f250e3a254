// TDigest: a summary of many numbers, from which their ranks and quantiles can be estimated. It is
// Ted Dunning's merging t-digest with the scale function k2.
//
// How it works Each observation becomes a node of weight 1. When the nodes reach a limit, they are
//              *compressed*: neighbours are combined, into heavy nodes near the median and into
//              light ones near the ends. Queries use a compressed copy, which is kept until the
//              next change.
// Invariants   The state consists of the figures and the multiset of the nodes. The order in which
//              nodes arrived is no part of it, and neither is the question which of them are new.
//              The saved form lists all nodes in ascending order, so it holds the whole state, and
//              RedisBloom reads it as a digest that has just been compressed.
//              Only exactly rounded operations are used, so all processors get the same results.
// Threads      None. distribution() fills a cache, so it needs the same lock as a change.
#pragma once

#include <optional>
#include <span>

#include "data/encodings/figures.h"
#include "data/encodings/loan.h"
#include "data/t_digests/distribution.h"

namespace banyan::json {
class Writer;
}

namespace banyan::t_digests {

// RedisBloom loads only digests whose capacity fits 31 bits, and whose weight fits 63.
inline constexpr std::uint32_t kCompressionMax = (INT32_MAX - 10) / 6;
inline constexpr std::uint64_t kObservationsMax = (1ULL << 63) - (1ULL << 48);
// A higher compression is stored, but has the effect of this one. That bounds the time of a sort.
inline constexpr std::uint32_t kEffectiveCompressionMax = 10'000;

constexpr std::size_t capacity_for(std::uint32_t compression) { return 6UL * compression + 10; }

class TDigest {
 public:
  struct Figures {
    std::uint32_t compression = 100;  // from 1 to kCompressionMax
    std::uint64_t compressions = 0;
    double min = std::numeric_limits<double>::max(), max = std::numeric_limits<double>::lowest();
  };

  TDigest() = default;
  // Requires: the means lie between the finite extremes, and the weights add up to less than 2^64.
  explicit TDigest(const Figures& figures, Nodes nodes = {});
  // Returns nullopt if the sources have too many observations.
  static std::optional<TDigest> merged(std::uint32_t compression,
                                       std::span<const TDigest* const> sources);

  const Figures& figures() const { return figures_; }
  std::uint64_t observations() const { return observations_; }
  std::size_t node_count() const { return nodes_.size() + added_.size(); }
  std::size_t single_count() const;  // of the nodes with weight 1
  Nodes sorted_nodes() const;
  // Requires: there is an observation. The result is valid until the next change.
  const Distribution& distribution() const;

  bool has_room_for(std::uint64_t more) const {
    return more <= kObservationsMax && observations_ <= kObservationsMax - more;
  }
  // Requires: the value is finite, and there is room for it.
  void add(double value);
  // Takes the state of the other digest, and stays the value that a snapshot knows.
  void replace_by(TDigest other);

  TDigest copy() const;
  std::size_t memory_bytes() const;
  std::size_t page_count() const { return 1; }
  // The reader gets a copy, because a digest has at most a megabyte.
  std::shared_ptr<encodings::Loan> share_with(TDigest& reader);
  encodings::Loan* loan() const { return encodings::Loan::is_on(loan_) ? loan_.get() : nullptr; }
  void write_json(json::Writer& out) const;

 private:
  std::uint32_t effective_compression() const;
  std::size_t nodes_max() const { return capacity_for(effective_compression()) - 1; }
  void sort_in() const;
  void compress();

  Figures figures_;
  std::uint64_t observations_ = 0;     // the sum of the weights
  mutable Nodes nodes_;                // ordered by mean, and then by weight
  mutable std::vector<double> added_;  // the nodes of weight 1 that have not been sorted in
  mutable std::unique_ptr<const Distribution> distribution_;
  std::shared_ptr<encodings::Loan> loan_;
};

// The form of RedisBloom: compression, minimum, maximum, capacity, the numbers of merged and of
// unmerged nodes, compressions, merged and unmerged weight, all means, and all weights.
void save(encodings::FigureWriter& out, const TDigest& digest);
encodings::LoaderOf<TDigest> t_digest_loader(std::uint64_t version);

}  // namespace banyan::t_digests
