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

#include "search/matching/measure.h"
#include "search/matching/observed.h"
#include "search/matching/recount.h"

namespace banyan::search {

inline constexpr std::size_t kExpansionsMax = 100'000;

class QueryPlan {
 public:
  QueryPlan(const Indexes& indexes, const Index& index, Query query);
  QueryPlan(const QueryPlan&) = delete;
  QueryPlan& operator=(const QueryPlan&) = delete;

  // The matchers will be observed (observed.h). With a clock, their work is also tallied.
  void observe(const ReadClock* clock = nullptr) { is_observed_ = true, clock_ = clock; }
  Recount& recount() { return recount_; }

  // Spends some of `work`, and returns true when all patterns are expanded.
  Result<bool> expand(std::int64_t& work);
  void note_new_term(const Dictionary& dictionary, Bytes term);

  struct Built {
    std::unique_ptr<Matcher> root;
    Observed* observed = nullptr;  // the same, if it is observed
    bool has_words = false, is_everything = false;
    // How many documents one call of match() may get, so that it stays within a slice of work.
    DocId step = kWindowSize;
  };
  Built build();
  std::size_t term_count() const { return term_count_; }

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
  std::unique_ptr<Matcher> build_part(const Query& query, std::size_t bound);
  std::unique_ptr<Matcher> build_all_of(const Query& query, std::size_t bound);
  void add_term(Matchers& to, const Query& query, Bytes term);
  // The observers from `first_child` on become the children of the new one.
  std::unique_ptr<Matcher> observed(std::unique_ptr<Matcher> matcher, const Query& query,
                                    std::optional<Bytes> term, std::size_t first_child);
  const Dictionary& dictionary_of(const Query& query) const;

  const Indexes& indexes_;
  const Index& index_;
  const Query query_;
  Recount recount_;
  bool is_observed_ = false;
  const ReadClock* clock_ = nullptr;
  std::map<std::pair<const Query*, std::optional<std::string>>, Observed::Tally> tallies_;
  std::vector<Expansion> expansions_;
  std::map<const Query*, std::size_t> expansion_of_;
  std::map<const Query*, Measure> measures_;  // of the vector ranges
  std::size_t expanded_ = 0, term_count_ = 0;
  // While the matchers are built.
  std::size_t listed_max_ = 0, records_ = 0;
  bool has_words_ = false;
  std::vector<Observed*> observers_;  // those that have no parent yet
};

}  // namespace banyan::search
