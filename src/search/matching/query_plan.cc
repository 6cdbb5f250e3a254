#include "search/matching/query_plan.h"

#include <fmt/core.h>

#include "search/matching/leaves.h"
#include "search/matching/operators.h"

namespace banyan::search {
namespace {

// All ranges of a query together list at most so many documents.
constexpr std::size_t kListedDocumentsMax = 16384;
constexpr std::size_t kWalkedDocumentsMax = 1024;  // for one vector range
constexpr std::size_t kWorkOfReadingKey = 3000;    // and of analysing its texts or its shape
constexpr DocId kShapesAtOnce = 8;                 // a polygon can take milliseconds

// Returns the beginning that all words of a pattern share.
Bytes fixed_beginning(const Query& pattern) {
  const Bytes text = pattern.text;
  if (pattern.form == Query::Form::wildcard) return text.substr(0, text.find_first_of("*?\\"));
  return pattern.form == Query::Form::prefix ? text : Bytes();
}

bool concerns_numbers(const Query& query) {
  return query.kind == Query::Kind::range || query.kind == Query::Kind::radius ||
         query.kind == Query::Kind::vector_range || query.kind == Query::Kind::shape ||
         std::ranges::any_of(query.children, concerns_numbers);
}

bool has_shape(const Query& query) {
  return query.kind == Query::Kind::shape || std::ranges::any_of(query.children, has_shape);
}

}  // namespace

QueryPlan::QueryPlan(const Indexes& indexes, const Index& index, Query query)
    : indexes_(indexes), index_(index), query_(std::move(query)), recount_(indexes, index) {
  find_patterns(query_);
}

const Dictionary& QueryPlan::dictionary_of(const Query& query) const {
  const Contents& contents = index_.contents();
  return query.field     ? contents.tags(*query.field)
         : query.is_stem ? contents.stems()
                         : contents.words();
}

void QueryPlan::find_patterns(const Query& query) {
  for (const Query& child : query.children) find_patterns(child);
  if (query.kind != Query::Kind::pattern) return;
  expansion_of_.emplace(&query, expansions_.size());
  expansions_.push_back({&query, &dictionary_of(query), std::string(fixed_beginning(query))});
}

Result<bool> QueryPlan::expand(std::int64_t& work) {
  while (expanded_ < expansions_.size() && work > 0 && term_count_ <= kExpansionsMax) {
    Expansion& each = expansions_[expanded_];
    const Query& pattern = *each.pattern;
    const Bytes beginning = fixed_beginning(pattern);
    std::optional<std::string> next;
    (void)each.dictionary->visit_from(each.next, [&](Bytes term) {
      if (!term.starts_with(beginning)) return false;
      if (work <= 0) return next = term, false;
      work -= pattern.work_of_matching(term);
      if (!pattern.matches(term)) return true;
      each.terms.emplace_back(term);
      ++term_count_;
      return true;
    });
    work -= 64;
    expanded_ += next ? 0 : 1;
    if (next) each.next = *std::move(next);
  }
  if (term_count_ <= kExpansionsMax) return expanded_ == expansions_.size();
  return fail(fmt::format("the prefixes and patterns of a query may stand for at most {} words",
                          kExpansionsMax));
}

void QueryPlan::note_new_term(const Dictionary& dictionary, Bytes term) {
  for (Expansion& each : expansions_) {
    if (each.dictionary != &dictionary || !each.pattern->matches(term)) continue;
    const auto place = std::lower_bound(each.terms.begin(), each.terms.end(), term);
    const bool is_ahead = &each >= expansions_.data() + expanded_ && term >= each.next;
    if (is_ahead || (place != each.terms.end() && *place == term)) continue;
    each.terms.emplace(place, term);
    ++term_count_;
  }
}

QueryPlan::Built QueryPlan::build() {
  const std::size_t documents = index_.documents().live_count();
  listed_max_ = kListedDocumentsMax;
  records_ = 0;
  Built built{build(query_, documents)};
  if (is_observed_) built.observed = std::exchange(observers_, {}).back();
  built.has_words = has_words_;
  built.is_everything = query_.kind == Query::Kind::everything;
  const std::size_t records_of_window = records_ / (documents / kWindowSize + 1);
  while (built.step > 64 &&
         std::cmp_greater(records_of_window / (kWindowSize / built.step), kWorkOfSlice))
    built.step /= 2;
  if (has_shape(query_)) built.step = kShapesAtOnce;
  return built;
}

std::unique_ptr<Matcher> QueryPlan::observed(std::unique_ptr<Matcher> matcher, const Query& query,
                                             std::optional<Bytes> term, std::size_t first_child) {
  if (!is_observed_) return matcher;
  std::vector<Observed*> children(observers_.begin() + static_cast<std::ptrdiff_t>(first_child),
                                  observers_.end());
  observers_.resize(first_child);
  Observed::Tally* const tally =
      clock_ == nullptr
          ? nullptr
          : &tallies_
                 .try_emplace({&query, std::optional<std::string>(term)}, Observed::Tally{clock_})
                 .first->second;
  auto observer =
      std::make_unique<Observed>(std::move(matcher), query, term, std::move(children), tally);
  observers_.push_back(observer.get());
  records_ += 4 * std::min<std::size_t>(observer->estimate, index_.documents().live_count());
  return observer;
}

// The tags of a pattern are not observed one by one, because they have no scores.
void QueryPlan::add_term(Matchers& to, const Query& query, Bytes term) {
  const Postings* const postings = dictionary_of(query).find(term);
  if (postings == nullptr) return;
  to.push_back(query.field ? match_tag(*postings)
                           : match_word(index_, *postings, query.text_fields));
  if (!query.field || query.kind == Query::Kind::term)
    to.back() = observed(std::move(to.back()), query, term, observers_.size());
  records_ += postings->document_count();
  has_words_ |= !query.field;
}

std::unique_ptr<Matcher> QueryPlan::build(const Query& query, std::size_t bound) {
  const std::size_t first_child = observers_.size();
  return observed(build_part(query, bound), query, std::nullopt, first_child);
}

std::unique_ptr<Matcher> QueryPlan::build_part(const Query& query, std::size_t bound) {
  const std::size_t documents = index_.documents().live_count();
  Matchers children;
  switch (query.kind) {
    case Query::Kind::nothing:
      break;
    case Query::Kind::everything:
      return match_everything(index_);
    case Query::Kind::all_of:
      return build_all_of(query, bound);
    case Query::Kind::any_of:
      for (const Query& child : query.children) children.push_back(build(child, bound));
      if (!is_observed_)
        std::erase_if(children, [](const auto& child) { return child->estimate == 0; });
      break;
    case Query::Kind::negation:
      return match_without(build(query.children[0], bound), documents);
    case Query::Kind::optional:
      return match_optionally(build(query.children[0], bound), documents);
    case Query::Kind::term:
      add_term(children, query, query.text);
      break;
    case Query::Kind::pattern:
      for (const std::string& term : expansions_[expansion_of_.at(&query)].terms)
        add_term(children, query, term);
      break;
    case Query::Kind::missing:
      records_ += documents;
      return match_tag(index_.contents().missing(*query.field));
    case Query::Kind::shape:
      records_ += documents * kWorkOfReadingKey;
      return match_shapes(indexes_, index_, query);
    case Query::Kind::vector_range: {
      const Measure& measure =
          measures_.try_emplace(&query, indexes_, index_, FieldVector{*query.field, query.text})
              .first->second;
      children.push_back(
          match_distances(measure, query, std::min(kWalkedDocumentsMax, bound / 16)));
      records_ += children[0]->estimate * static_cast<std::size_t>(measure.work_of_distance());
      break;
    }
    case Query::Kind::range:
    case Query::Kind::radius: {
      // Listing and sorting a document costs about as much as testing sixteen.
      const std::size_t allowed = std::min({listed_max_, bound, documents / 16 + 64});
      std::size_t left = allowed;
      children.push_back(match_numbers(index_, query, left));
      listed_max_ -= allowed - left;
      records_ += children[0]->estimate * (query.kind == Query::Kind::radius ? 16 : 1);
      break;
    }
  }
  return match_any_of(std::move(children), query.weight);
}

// Ranges are built last, so that a wide one is not listed if another child is rarer.
std::unique_ptr<Matcher> QueryPlan::build_all_of(const Query& query, std::size_t bound) {
  Matchers children(query.children.size());
  for (const bool is_last_pass : {false, true})
    for (std::size_t i = 0; i < children.size(); ++i) {
      if (children[i] != nullptr || (!is_last_pass && concerns_numbers(query.children[i])))
        continue;
      children[i] = build(query.children[i], bound);
      bound = std::min(bound, children[i]->estimate);
    }
  if (query.slop > 0U) records_ += bound * kWorkOfReadingKey;
  return match_all_of(std::move(children), query, recount_);
}

}  // namespace banyan::search
