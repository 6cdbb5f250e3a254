// Hits: collects the documents that match a query, in slices between which the index may change.
//
// How it works  The documents are visited in the order of their numbers. Each slice first looks
//               again at those that it has passed and that have changed since. After the last
//               slice, the hits are therefore exactly the matches of that moment.
// Threads       None. The caller holds all partitions or reads them shared, and holds the mutex of
//               the indexes at least shared.
// Failure       Rows that exceed the limit of memory are an error.
#pragma once

#include <unordered_map>

#include "search/index/indexes.h"
#include "search/matching/query_plan.h"

namespace banyan::search {

// Reads the loads of a request from the keys.
class Loader {
 public:
  // `measures` are those of the request's distances.
  Loader(const Indexes& indexes, const Index& index, std::vector<Load> loads,
         const std::deque<Measure>& measures);

  bool is_empty() const { return loads_.empty(); }
  // Sets the cells of the loads in `row`, which belongs to this document. The first distance is
  // computed unless `found` has it.
  void fill(Row& row, const Measure::Near& found, UnixMs now) const;

 private:
  const Indexes& indexes_;
  const Index& index_;
  const std::deque<Measure>& measures_;
  std::vector<Load> loads_;
  std::vector<Source> sources_;
};

// Returns whether the document has not expired, and is within the scope.
inline bool is_visible(const DocumentTable& documents, DocId doc, const Scope& scope, UnixMs now) {
  const UnixMs expiry = documents.expiries.get(doc);
  return (expiry == kNoExpiry || expiry >= now) &&
         (scope.slot_count == 0 || documents.at(doc).is_within(scope));
}

class Hits {
 public:
  struct Hit {
    DocId doc;
    std::uint32_t row;  // its number in rows() or bounds(), if these are filled
    double score;
  };

  // `loader` reads what is needed of every match, such as the key by which it is sorted. With a
  // `measure`, only documents with a vector match, and their bounds are computed.
  Hits(const Indexes& indexes, const Index& index, Query query, const Request& request,
       Loader loader, const Measure* measure, std::size_t bytes_max);

  // Spends some of `work`, and returns true when all documents have been visited. `changes` are
  // those since the previous call, and are emptied.
  Result<bool> advance(Watch* changes, UnixMs now, std::int64_t& work);
  // Must follow the last advance() at once. It leaves out keys that have expired, and those outside
  // the scope.
  std::vector<Hit>& finish(const Scope& scope, UnixMs now);
  // These two functions serve instead of the previous two. The first returns at most how many
  // documents match, or nullopt if `work` does not suffice to tell. After it has succeeded, the
  // second returns the matches among some documents, in the order of their numbers.
  Result<std::optional<std::size_t>> estimate(std::int64_t work);
  const std::vector<Hit>& among(std::vector<DocId> documents, UnixMs now);
  std::deque<Row>& rows() { return rows_; }
  const std::vector<double>& bounds() const { return bounds_; }

 private:
  void revisit(std::vector<DocId>& changed, UnixMs now);
  void visit(DocId base, Window candidates, UnixMs now, std::int64_t& work);

  const Index& index_;
  const Request& request_;
  const Loader loader_;
  const Measure* const measure_;
  const bool wants_scores_;
  QueryPlan plan_;
  QueryPlan::Built built_;
  DocId next_ = 0;  // all lower numbers have been visited
  std::vector<Hit> hits_;
  std::deque<Row> rows_;
  std::vector<double> bounds_;
  // For each document that has changed, the position in `hits_` before which its hits are outdated.
  std::unordered_map<DocId, std::size_t> valid_from_;
  std::size_t bytes_ = 0;
  const std::size_t bytes_max_;
};

}  // namespace banyan::search
