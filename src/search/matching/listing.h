// Listing: makes the rows of FT.TAGVALS, FT.SPELLCHECK and FT.EXPLAIN, which read the dictionaries
// of an index and no keys.
//
// Invariants   A word that the index has from the first slice to the last is listed if it fits.
// Threads      As for Hits.
#pragma once

#include "search/index/indexes.h"
#include "search/query/query.h"

namespace banyan::search {

class Listing {
 public:
  // The request must outlive the object.
  Listing(const Indexes& indexes, const Index& index, const Request& request, const Query& query);

  // Spends some of `work`, and returns true after the last row.
  Result<bool> advance(Pipeline& pipeline, std::int64_t& work);

 private:
  // One walk through a list of words. `dictionary` is null for those of the index.
  struct Walk {
    std::string word;  // for which others are proposed
    const std::string* dictionary = nullptr;
  };

  void plan_spelling(const Query& query, std::set<std::string>& seen);
  double documents_with(Bytes word) const;
  // Returns true at the end of the list.
  bool walk(const Walk& way, std::int64_t& work);

  const WordLists& lists_;
  const Index& index_;
  const Request& request_;
  std::deque<Walk> walks_;
  std::string next_;  // where the first walk continues
  std::vector<Row> rows_;
};

}  // namespace banyan::search
