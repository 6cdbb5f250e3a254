// Highlighter: applies HIGHLIGHT and SUMMARIZE to the rows of FT.SEARCH. It divides the returned
// texts into words again, so the index needs to keep nothing for it.
//
// Invariants   Only TEXT fields are changed. A word is marked if any part of the query that is not
//              negated asks for it in that field.
// Threads      As for Hits.
#pragma once

#include "search/index/index.h"
#include "search/matching/passages.h"
#include "search/matching/word_hints.h"
#include "search/query/query.h"

namespace banyan::search {

class Highlighter {
 public:
  // The request and the query must outlive the object.
  Highlighter(const Index& index, const Request& request, const Query& query);

  void apply(Row& row, std::int64_t& work);

 private:
  using Parts = std::vector<const Query*>;  // sorted by their texts, except for patterns

  void collect(const Query& query);
  const Marking* find_marking(Bytes name, bool is_summary) const;
  // `name` is that under which the reply shows the text.
  void rewrite(std::string& text, Bytes name, Bytes path, std::int64_t& work);
  // Marks the present word of the splitter if it is wanted, and returns whether it is.
  bool mark_word(Bytes text, const Field& field, std::uint32_t position, bool needs_scores,
                 std::int64_t& work);
  void find_marks(Bytes text, const Field& field, bool needs_scores, std::int64_t& work);
  // Returns the term under which the query has found the word, which is valid until the next call.
  std::optional<std::pair<const Dictionary*, Bytes>> find_term(Bytes word, const Field& field,
                                                               std::int64_t& work);
  bool may_have_wanted_stem(Bytes word) const;

  const Index& index_;
  const Request& request_;
  Parts words_, stems_, patterns_;
  std::string language_, sound_;
  std::optional<WordHints>
      hints_;  // for English; none if the query has other than beginnings of words
  Splitter splitter_;
  Stemmers stemmers_;
  std::vector<Mark> marks_;
};

}  // namespace banyan::search
