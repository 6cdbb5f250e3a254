// Hits: finds the documents that match a query, in slices between which the index may change.
//
// How it works  The documents are visited in the order of their numbers. Each slice first looks
//               again at those that it has passed and that have changed since. After the last
//               slice, the hits are therefore exactly the matches of that moment.
// Threads       None. The caller holds all partitions or reads them shared, and holds the mutex of
//               the indexes at least shared.
#pragma once

#include "search/index/indexes.h"
#include "search/matching/collectors.h"
#include "search/matching/scoring.h"

namespace banyan::search {

// Which documents a query may see. The scope can only shrink while the query runs.
struct Visibility {
  Scope scope = {};
  UnixMs now = 0;  // when the query began

  bool hides_any(const DocumentTable& documents) const {
    return scope.slot_count != 0 || !documents.expiries.is_unused();
  }
  bool shows(const DocumentTable& documents, DocId doc) const {
    const UnixMs expiry = documents.expiries.get(doc);
    return (expiry == kNoExpiry || expiry >= now) &&
           (scope.slot_count == 0 || documents.at(doc).is_within(scope));
  }
};

class Hits {
 public:
  // `visibility` and `collector` must outlive the object. The collector may be null.
  Hits(const Indexes& indexes, const Index& index, Query query, const Request& request,
       const Visibility& visibility, Collector* collector);

  // Spends some of `work`, and returns true when all documents have been visited. `changes` are
  // those since the previous call, and are emptied.
  Result<bool> advance(Watch* changes, std::int64_t& work);
  // Must follow the last advance() at once, if the scope has shrunk since the first.
  void leave_out_hidden();
  // With the first function, the second returns the matchers after the last advance().
  void observe(const ReadClock& clock) { plan_.observe(&clock); }
  Observed& observed() const { return *built_.observed; }
  double top_score() const { return top_score_; }  // kept only for BM25STD.NORM
  DocumentSet& matches() { return matches_; }
  std::size_t memory_bytes() const { return matches_.memory_bytes(); }

  // These two functions serve instead of advance(). The first returns at most how many documents
  // match, or nullopt if `work` does not suffice to tell. The second may follow either, and keeps
  // only the matches among some documents, which get their scores.
  Result<std::optional<std::size_t>> estimate(std::int64_t work);
  void keep_matches(std::vector<Measure::Near>& documents);

 private:
  template <class Visit>
  void match(DocId base, const Window& candidates, std::int64_t& work, const Visit& visit);
  void visit(DocId base, const Window& candidates, std::int64_t& work);
  void forget(std::span<const DocId> documents);
  void revisit(std::vector<DocId>& changed);

  const Index& index_;
  const Request& request_;
  const Visibility& visibility_;
  Collector* const collector_;
  const bool wants_scores_;
  QueryPlan plan_;
  Scoring scoring_;
  QueryPlan::Built built_;
  double top_score_ = 0;
  DocId next_ = 0;  // all lower numbers have been visited
  DocumentSet matches_;
};

}  // namespace banyan::search
