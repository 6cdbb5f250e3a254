// Execution: runs FT.SEARCH or FT.AGGREGATE on one server, a slice of work at a time.
//
// Invariants   The total and the rows are those of one moment, at which the last slice of matching
//              has run. If the index is dropped, altered or replaced between two slices, the
//              execution begins anew.
// Threads      Any one at a time. While needs_keys() is true, the caller of advance() holds all
//              partitions or reads them shared.
// Failure      An error ends the execution. It never returns a part of the matches.
#pragma once

#include "search/coordinator/coordinator.h"
#include "search/matching/nearest.h"

namespace banyan::search {

class Execution {
 public:
  struct Settings {
    bool is_part = false;  // a coordinator applies the offset and the later stages
    std::size_t bytes_max = 0;
    Permit permit = {};
    std::int64_t work_of_slice = kWorkOfSlice;
  };
  Execution(std::span<const Bytes> words, Settings settings)
      : words_(words.begin(), words.end()), settings_(std::move(settings)) {}

  bool needs_keys() const { return !pipeline_; }
  // Runs one slice, and returns true when the result is complete. `indexes` may be null. Only keys
  // within the scope of the last call that needs keys count.
  Result<bool> advance(Indexes* indexes, const Scope& scope, UnixMs now);

  // Valid after a call of advance() that has succeeded.
  const Request& request() const { return request_; }
  // Whether the last slice went into the scan of the index.
  bool awaits_scan() const { return awaits_scan_; }
  Found take() { return pipeline_->take(); }

 private:
  Result<> begin(const Indexes& indexes, const Index& index);
  Result<> match(Indexes& indexes, Index& index, const Scope& scope, UnixMs now,
                 std::int64_t& work);
  Result<> finish_matching(const Indexes& indexes, const Index& index, const Scope& scope,
                           UnixMs now);
  Result<> finish_nearest(const Indexes& indexes, const Index& index, UnixMs now);
  Result<Found> select_best(const Indexes& indexes, const Index& index,
                            std::vector<Hits::Hit>& hits, UnixMs now);
  const Numbers* sorted_numbers(const Index& index) const;

  const Words words_;
  const Settings settings_;
  Request request_;
  std::shared_ptr<Watch> watch_;  // only between slices
  std::deque<Measure> measures_;  // of the request's distances
  std::optional<Hits> hits_;      // unless the request has a KNN clause
  std::optional<NearestSearch> nearest_;
  std::optional<Pipeline> pipeline_;
  bool awaits_scan_ = false;
};

}  // namespace banyan::search
