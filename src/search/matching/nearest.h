// NearestSearch: finds the documents of a KNN clause.
//
// Vocabulary    The *width* of a walk is the number of candidates that it keeps. A *bound* is a
//               lower bound of a distance, computed from the quantised copy of a vector.
// How it works  It tries three ways, of which the last always succeeds.
//               1. If most documents may match, it walks the graph, and applies the filter to what
//                  it finds. It widens the walk until enough of them pass.
//               2. It collects the matches of the filter. It compares them all if they are few, and
//                  otherwise walks the graph and admits only them.
//               3. It computes the bounds of all matches, in slices.
// Invariants    The result has as many documents as were asked for, unless fewer match.
// Threads       As for Hits.
#pragma once

#include "search/matching/hits.h"

namespace banyan::search {

class NearestSearch {
 public:
  NearestSearch(const Indexes& indexes, const Index& index, Query filter, const Request& request,
                const std::deque<Measure>& measures, std::size_t bytes_max);

  // Spends some of `work`, and returns true when found() is complete.
  Result<bool> advance(Watch* changes, const Scope& scope, UnixMs now, std::int64_t& work);
  const std::vector<Measure::Near>& found() const { return found_; }

 private:
  void collect(bool computes_bounds);
  bool walk(const std::function<bool(DocId)>& admit, std::size_t budget);
  Result<bool> walk_and_filter(const std::function<bool(DocId)>& admit, UnixMs now);
  // A walk is wider than `width_` if only a share of what it finds is of use.
  vectors::Breadth breadth_of(std::size_t width) const { return {width, count_ * width / width_}; }
  std::size_t walk_budget() const;
  bool choose_among(std::span<const Hits::Hit> matches);

  const Indexes& indexes_;
  const Index& index_;
  const Query filter_;
  const Request& request_;
  const std::deque<Measure>& measures_;
  const Measure& measure_;
  const std::size_t count_, width_, bytes_max_;
  std::optional<Hits> hits_;
  bool computes_bounds_ = false;
  std::vector<Measure::Near> found_;
};

}  // namespace banyan::search
