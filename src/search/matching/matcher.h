// Matcher: one node of a query, bound to the structures of an index. It decides about a window of
// documents at a time, so that unions and negations are operations on bits.
//
// Invariants   A matcher is asked about documents in ascending order. It is valid until the index
//              changes.
// Threads      None. The caller holds the mutex of the indexes, at least shared.
#pragma once

#include <memory>
#include <vector>

#include "search/postings/window.h"

namespace banyan::search {

// It has the number of the field in the upper half, and that of the word within the field in the
// lower.
using Position = std::uint64_t;

class Matcher {
 public:
  virtual ~Matcher() = default;

  // No document from `from` up to the result matches. Returns kNoDoc if none does at all.
  virtual DocId skip(DocId from) = 0;
  // Adds the matches among `candidates`, in the window that begins at `base`, to `matches`.
  virtual void match(DocId base, const Window& candidates, Window& matches, std::int64_t& work) = 0;

  // The next two functions concern the documents that the last match() has found.
  // Adds `weight` times the score of each of `documents` to `scores`, which has a place for each
  // offset.
  virtual void add_scores(const Window& /*documents*/, double /*weight*/, double* /*scores*/) {}
  virtual void add_positions(DocId /*offset*/, std::vector<Position>& /*positions*/) {}

  std::size_t estimate = 0;  // at most so many documents match
};

using Matchers = std::vector<std::unique_ptr<Matcher>>;

}  // namespace banyan::search
