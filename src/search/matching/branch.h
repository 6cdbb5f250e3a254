// Branch: finds and ranks the matches of one query. FT.HYBRID has two branches, and other requests
// one.
//
// Threads   As for Hits.
#pragma once

#include "search/matching/nearest.h"

namespace banyan::search {

class Branch {
 public:
  struct Setting {
    const Indexes& indexes;
    const Index& index;
    const Visibility& visibility;
    const Measure* measure;  // of the KNN clause
    std::size_t spare_room;  // among the best, for matches that change
    const ReadClock& clock;
  };
  // The request, and all that the setting refers to, must outlive the object.
  Branch(const Setting& setting, Query query, const Request& request);
  Branch(const Branch&) = delete;

  // Takes note of what has changed since the last slice.
  void note(const Watch& changes);
  // Spends some of `work`, and returns true if the matches are those of this moment. A branch
  // without a KNN clause may be advanced again in a later slice.
  Result<bool> advance(bool has_lost_slots, std::int64_t& work);

  // The following functions require that advance() has just returned true.
  std::size_t wanted() const {
    return request_.nearest ? request_.nearest->count : request_.offset + request_.count;
  }
  // Returns false if too many of the best matches have changed, so that others are missing.
  bool has_enough() const { return !best || best->has_first(wanted()); }
  std::uint64_t total() {
    return nearest_ ? std::min(best->size(), wanted()) : hits_->matches().size();
  }
  // Returns the number by which the scores must be divided.
  double top_score() const;
  DocumentSet take_matches() { return std::move(hits_->matches()); }
  // Returns the member "Iterators profile" of FT.PROFILE.
  tree::Tree profile();

  Duration time() const { return time_; }  // is measured only for FT.PROFILE
  std::size_t memory_bytes() const;

  // This is null unless the index itself has the numbers by which the matches are sorted.
  const Numbers* const sorted_numbers;
  std::optional<Best> best;  // if only the first matches are wanted, and the index can rank them
  Scores scores;             // otherwise

 private:
  const Request& request_;
  const ReadClock& clock_;
  Watch changes_;
  std::optional<Hits> hits_;  // unless the request has a KNN clause
  std::optional<NearestSearch> nearest_;
  Duration time_{};
};

}  // namespace banyan::search
