// Selection: the second half of a query. It puts the matches of one moment in order, and passes the
// rows of those that the answer needs to a pipeline.
//
// Threads   As for Hits.
#pragma once

#include "search/matching/annotator.h"
#include "search/matching/collectors.h"

namespace banyan::search {

class Selection {
 public:
  struct Page {
    std::size_t first = 0, end = SIZE_MAX;
  };

  // Delivers a page of the best matches. With `ranks_are_distances`, they are those of a KNN
  // clause.
  Selection(std::shared_ptr<FrozenRows> rows, Best best, Page page, bool ranks_are_distances);
  // Delivers these documents, from the last to the first.
  Selection(std::shared_ptr<FrozenRows> rows, std::vector<Measure::Near> chosen)
      : rows_(std::move(rows)), chosen_(std::move(chosen)) {}
  // Delivers all that `rows` has not handed out yet.
  Selection(std::shared_ptr<FrozenRows> rows, Scores scores);
  // Delivers only a page of them, in the order of what `keys` loads into kSortSlot.
  void sort_by(Loader keys, bool is_descending, Page page, UnixMs now);

  // Spends some of `work`, and returns true when all rows have been delivered.
  Result<bool> advance(Pipeline& pipeline, std::int64_t& work);
  // Must be called before other clients run for the first time.
  void freeze(Watch& watch);
  std::size_t memory_bytes() const;

  double top_score = 1;                  // see Branch
  std::unique_ptr<Annotator> annotator;  // may be null
  std::uint64_t delivered = 0;

 private:
  struct Sorting {
    Loader keys;
    Ranking ranking;
    bool is_descending;
    UnixMs now;
  };

  Result<bool> step(Pipeline& pipeline, std::int64_t& work);
  void rank(DocId doc, std::int64_t& work);
  Result<> deliver(Pipeline& pipeline, Measure::Near found, std::int64_t& work);

  const std::shared_ptr<FrozenRows> rows_;
  Scores scores_;
  std::optional<Sorting> sorting_;
  Best best_{0};
  const Page page_ = {};
  const bool ranks_are_distances_ = false;
  std::vector<Measure::Near> chosen_;  // the page of `best_`, from its end
  Row row_, key_;
};

}  // namespace banyan::search
