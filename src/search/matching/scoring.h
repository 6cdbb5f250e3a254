// Scoring: gives the matches of a query their scores, by the scorer that the request names.
//
// How it works  The matchers themselves add up BM25STD, a window at a time. The other scorers, and
//               all explanations, walk the parts of the query that one document has matched
//               (observed.h). A query without words counts as one word that every document has
//               once.
// Threads       As for Hits.
#pragma once

#include "search/matching/query_plan.h"

namespace banyan::search {

class Scoring {
 public:
  Scoring(const Indexes& indexes, const Index& index, const Request& request, Recount& recount)
      : indexes_(indexes), index_(index), request_(request), recount_(recount) {}

  static bool needs_observers(Scorer scorer) {
    return scorer >= Scorer::bm25 && scorer <= Scorer::dismax;
  }
  // Returns false if all scores are 0.
  bool has_scores(const QueryPlan::Built& built) const;
  // These two functions concern what the matchers have just found. `scores` has a place for each
  // offset. The scores of BM25STD.NORM are not divided yet.
  void score(const QueryPlan::Built& built, DocId base, const Window& matches, double* scores,
             std::int64_t& work);
  tree::Tree explain(const QueryPlan::Built& built, DocId doc, double top_score,
                     std::int64_t& work);

 private:
  using Reasons = std::vector<tree::Tree>;  // null unless the score is explained

  double score_one(const QueryPlan::Built& built, DocId doc, Reasons* reasons, std::int64_t& work);
  double score_by_payload(DocId doc, Reasons* reasons, std::int64_t& work) const;
  std::optional<double> score_part(Observed& part, DocId doc, Reasons* reasons, std::int64_t& work);
  struct Word {
    Bytes text;
    double weight, frequency;
    std::optional<double> documents;  // unknown for a part that is not a word
  };
  double score_word(const Word& word, DocId doc, Reasons* reasons) const;
  int distance_of_words(Observed& root, DocId doc);

  const Indexes& indexes_;
  const Index& index_;
  const Request& request_;
  Recount& recount_;
  std::vector<Position> positions_, previous_;
  double top_score_ = 1;
};

}  // namespace banyan::search
