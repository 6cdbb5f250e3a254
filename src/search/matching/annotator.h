// Annotator: adds to a row what only the query can tell about its document. That is the
// highlighting, the explanation of the score, and the words that have matched.
//
// How it works  For the last two, it matches the document again when its row is read. If other keys
//               have changed meanwhile, an explanation has the statistics of that later moment.
// Threads       As for Hits.
#pragma once

#include "search/matching/frozen_rows.h"
#include "search/matching/highlighter.h"
#include "search/matching/scoring.h"

namespace banyan::search {

class Annotator {
 public:
  static bool is_needed(const Request& request) {
    return !request.markings.empty() || request.has_load(Load::Kind::reason) ||
           request.has_load(Load::Kind::matched_terms);
  }
  // `query` is that of the first branch.
  Annotator(const Indexes& indexes, const Index& index, std::shared_ptr<const BoundRequest> bound,
            Query query);

  // Must begin each slice. Returns false if the work has not sufficed.
  Result<bool> prepare(std::int64_t& work);
  void annotate(Row& row, DocId doc, bool has_changed, std::int64_t& work);

  double top_score = 1;  // see Branch

 private:
  bool matches(DocId doc, std::int64_t& work);
  void add_matched_terms(Observed& part, DocId doc, std::set<std::string>& known, Value& list);

  const std::shared_ptr<const BoundRequest> bound_;
  const Query query_;
  std::optional<Highlighter> highlighter_;
  std::optional<QueryPlan> plan_;
  std::optional<Scoring> scoring_;
  QueryPlan::Built built_;
  DocId next_ = kNoDoc;  // the matchers cannot go back before it
};

}  // namespace banyan::search
