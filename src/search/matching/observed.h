// Observed: a matcher that remembers what the one inside it has found. The older scorers,
// explanations and profiles walk the tree of these. Other queries have none.
//
// Threads   See matcher.h.
#pragma once

#include <functional>

#include "base/time.h"
#include "search/matching/matcher.h"
#include "search/query/query.h"

namespace banyan::search {

using ReadClock = std::function<Instant()>;

class Observed final : public Matcher {
 public:
  // What one part of a query has done, with all the matchers that were built for it.
  struct Tally {
    const ReadClock* clock;
    std::uint64_t matches = 0;
    Duration time{};
  };

  // A word or a tag that the query's part stands for has a `text`. `counts` may be null.
  Observed(std::unique_ptr<Matcher> inner, const Query& part, std::optional<Bytes> text,
           std::vector<Observed*> parts, Tally* counts)
      : query(part),
        term(text),
        children(std::move(parts)),
        tally(counts),
        inner_(std::move(inner)) {
    estimate = inner_->estimate;
    if (!is_word()) found_ = std::make_unique<Window>();
  }

  DocId skip(DocId from) override { return inner_->skip(from); }
  void match(DocId base, const Window& candidates, Window& matches, std::int64_t& work) override {
    const Instant began = tally != nullptr ? (*tally->clock)() : Instant();
    Window found;
    inner_->match(base_ = base, candidates, found, work);
    matches.add_all(found);
    if (found_ != nullptr) *found_ = found;
    work -= 8;
    if (tally == nullptr) return;
    tally->matches += found.count();
    tally->time += (*tally->clock)() - began;
  }
  void add_scores(const Window& documents, double weight, double* scores) override {
    inner_->add_scores(documents, weight, scores);
  }
  void add_positions(DocId offset, std::vector<Position>& positions) override {
    inner_->add_positions(offset, positions);
  }

  bool is_word() const { return term && !query.field; }
  // Returns whether the last match() has found the document, and then appends its positions.
  bool find(DocId doc, std::vector<Position>& positions) {
    if (doc - base_ >= kWindowSize || (found_ != nullptr && !found_->has(doc - base_)))
      return false;
    const std::size_t before = positions.size();
    add_positions(doc - base_, positions);
    return found_ != nullptr || positions.size() != before;
  }
  // Returns the only alternative that any document has, as far down as there is one, and multiplies
  // the weight by those of the parts on the way.
  Observed& simplified(double& weight) {
    if (!term) weight *= query.weight;
    const bool has_alternatives = query.kind == Query::Kind::any_of ||
                                  query.kind == Query::Kind::term ||
                                  query.kind == Query::Kind::pattern;
    if (!has_alternatives || std::ranges::count_if(children, &Matcher::estimate) != 1) return *this;
    return (*std::ranges::find_if(children, &Matcher::estimate))->simplified(weight);
  }

  const Query& query;
  const std::optional<Bytes> term;
  const std::vector<Observed*> children;
  Tally* const tally;

 private:
  const std::unique_ptr<Matcher> inner_;
  DocId base_ = kNoDoc - kWindowSize;
  std::unique_ptr<Window> found_;  // a word has its positions instead
};

}  // namespace banyan::search
