// QueryPlan: turns a parsed query into matchers (matcher.h). It first *expands* each pattern, such
// as `do*`, into the words of the index that fit it. Matchers are valid only until the index
// changes, so a long query builds them several times from the same plan.
//
// Invariants   Once expand() has returned true, each pattern lists all its words that the index
//              has, provided that note_new_term() hears of the later ones. A pattern is never cut
//              short, as it is in RediSearch.
// Threads      None. The caller holds the mutex of the indexes, at least shared.
// Failure      Patterns that stand for too many words are an error.
#pragma once

#include "search/matching/matcher.h"
#include "search/matching/measure.h"

namespace banyan::search {

inline constexpr std::size_t kExpansionsMax = 100'000;

class QueryPlan {
 public:
  QueryPlan(const Indexes& indexes, const Index& index, Query query, const QueryOptions& options);
  QueryPlan(const QueryPlan&) = delete;
  QueryPlan& operator=(const QueryPlan&) = delete;

  // Spends some of `work`, and returns true when all patterns are expanded.
  Result<bool> expand(std::int64_t& work);
  void note_new_term(const Dictionary& dictionary, Bytes term);

  struct Built {
    std::unique_ptr<Matcher> root;
    bool has_scores = false;
    // How many documents one call of match() may get, so that it stays within a slice of work.
    DocId step = kWindowSize;
  };
  Built build();

 private:
  struct Expansion {
    const Query* pattern;
    const Dictionary* dictionary;
    std::string next;  // where the search of the dictionary continues
    std::vector<std::string> terms = {};
  };

  void find_patterns(const Query& query);
  // `bound` is the estimate of the rarest sibling.
  std::unique_ptr<Matcher> build(const Query& query, std::size_t bound);
  std::unique_ptr<Matcher> build_all_of(const Query& query, std::size_t bound);
  void add_term(Matchers& to, const Query& query, const Dictionary& dictionary, Bytes term,
                const std::shared_ptr<const FieldSet>& fields);
  void add_stems(Matchers& to, const Query& word);
  const Dictionary& dictionary_of(const Query& query) const;

  const Indexes& indexes_;
  const Index& index_;
  const Query query_;
  const std::string language_;
  Stemmers stemmers_;
  std::vector<Expansion> expansions_;
  std::map<const Query*, std::size_t> expansion_of_;
  std::map<const Query*, Measure> measures_;  // of the vector ranges
  std::size_t expanded_ = 0, term_count_ = 0;
  // While the matchers are built.
  std::size_t listed_max_ = 0, records_ = 0;
  bool has_scores_ = false;
};

}  // namespace banyan::search
