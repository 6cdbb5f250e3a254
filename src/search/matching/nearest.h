// NearestSearch: finds the documents of a KNN clause.
//
// Vocabulary    The *width* of a walk is the number of candidates that it keeps. A *bound* is a
//               lower bound of a distance, computed from the quantised copy of a vector.
// How it works  It tries three ways, of which the last always succeeds.
//               1. If most documents may match, it walks the graph, and applies the filter to what
//                  it finds. It widens the walk until enough of them pass.
//               2. It collects the matches of the filter. It compares them all if they are few, and
//                  otherwise walks the graph and admits only them.
//               3. It computes the bounds of all matches, in slices. Each slice ends with the
//                  distances of those that may be among the nearest.
// Invariants    The result has as many documents as were asked for, unless fewer match.
// Threads       As for Hits.
#pragma once

#include "search/matching/hits.h"

namespace banyan::search {

class NearestSearch final : private Collector {
 public:
  // `spare_room` is for the nearest documents that change while the third way runs.
  NearestSearch(const Indexes& indexes, const Index& index, Query filter, const Request& request,
                const Visibility& visibility, const Measure& measure, std::size_t spare_room);

  // Spends some of `work`, and returns true when take() may be called.
  Result<bool> advance(Watch* changes, bool has_lost_slots, std::int64_t& work);
  // The ranks are the distances.
  Best take() { return std::move(best_); }
  std::size_t memory_bytes() const override {
    return best_.memory_bytes() + (hits_ ? hits_->memory_bytes() : 0);
  }

 private:
  void add(DocId base, const Window& matches, const double* scores, std::int64_t& work) override;
  void forget(const DocumentSet& documents) override { best_.forget(documents); }
  void measure_candidates(std::size_t count);

  void collect(bool computes_bounds);
  bool walk(const std::function<bool(DocId)>& admit, std::size_t budget);
  Result<bool> walk_and_filter(const std::function<bool(DocId)>& admit);
  // A walk is wider than `width_` if only a share of what it finds is of use.
  vectors::Breadth breadth_of(std::size_t width) const { return {width, count_ * width / width_}; }
  std::size_t walk_budget() const;
  bool choose_among(const DocumentSet& matches);

  const Indexes& indexes_;
  const Index& index_;
  const Query filter_;
  const Request& request_;
  const Visibility& visibility_;
  const Measure& measure_;
  const std::size_t count_, width_;
  std::optional<Hits> hits_;
  bool computes_bounds_ = false, has_paused_ = false;
  std::vector<Measure::Near> candidates_;  // of this slice, with their bounds
  Best best_;
};

}  // namespace banyan::search
