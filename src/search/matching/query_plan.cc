#include "search/matching/query_plan.h"

#include <fmt/core.h>

#include "search/matching/leaves.h"
#include "search/matching/operators.h"

namespace banyan::search {
namespace {

// All ranges of a query together list at most so many documents.
constexpr std::size_t kListedDocumentsMax = 16384;
constexpr std::size_t kWalkedDocumentsMax = 1024;  // for one vector range

// Returns the beginning that all words of a pattern share.
Bytes fixed_beginning(const Query& pattern) {
  const Bytes text = pattern.text;
  if (pattern.form == Query::Form::wildcard) return text.substr(0, text.find_first_of("*?\\"));
  return pattern.form == Query::Form::prefix ? text : Bytes();
}

bool concerns_numbers(const Query& query) {
  return query.kind == Query::Kind::range || query.kind == Query::Kind::radius ||
         query.kind == Query::Kind::vector_range ||
         std::ranges::any_of(query.children, concerns_numbers);
}

}  // namespace

QueryPlan::QueryPlan(const Indexes& indexes, const Index& index, Query query,
                     const QueryOptions& options)
    : indexes_(indexes),
      index_(index),
      query_(std::move(query)),
      language_(options.language.empty() ? index.definition().language : options.language) {
  find_patterns(query_);
}

const Dictionary& QueryPlan::dictionary_of(const Query& query) const {
  return query.field ? index_.contents().tags(*query.field) : index_.contents().words();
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
    const std::int64_t work_of_byte = pattern.form == Query::Form::fuzzy ? 1 << (2 * pattern.edits)
                                      : pattern.form == Query::Form::wildcard ? 1
                                                                              : 0;
    std::optional<std::string> next;
    (void)each.dictionary->visit_from(each.next, [&](Bytes term) {
      if (!term.starts_with(beginning)) return false;
      if (work <= 0) return next = term, false;
      work -= 16 + work_of_byte * std::ssize(term) / 2;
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
  built.has_scores = has_scores_;
  const std::size_t records_of_window = records_ / (documents / kWindowSize + 1);
  while (built.step > 64 &&
         std::cmp_greater(records_of_window / (kWindowSize / built.step), kWorkOfSlice))
    built.step /= 2;
  return built;
}

void QueryPlan::add_term(Matchers& to, const Query& query, const Dictionary& dictionary, Bytes term,
                         const std::shared_ptr<const FieldSet>& fields) {
  const Postings* const postings = dictionary.find(term);
  if (postings == nullptr) return;
  to.push_back(query.field ? match_tag(*postings) : match_word(index_, *postings, fields));
  records_ += postings->document_count();
  has_scores_ |= !query.field;
}

// Other forms of the word are under its stem, and the stem itself may be a word.
void QueryPlan::add_stems(Matchers& to, const Query& word) {
  std::shared_ptr<const FieldSet> fields = word.text_fields;
  const Definition& definition = index_.definition();
  if (std::ranges::any_of(definition.fields, &Field::is_unstemmed)) {
    FieldSet stemmed = fields != nullptr ? *fields : ~FieldSet();
    for (const Field& field : definition.fields)
      if (field.is_unstemmed) stemmed.reset(definition.number_of(field));
    fields = std::make_shared<const FieldSet>(stemmed);
  }
  const Bytes stem = stemmers_.stem(language_, word.text);
  add_term(to, word, index_.contents().stems(), stem, fields);
  if (stem != word.text) add_term(to, word, index_.contents().words(), stem, fields);
}

std::unique_ptr<Matcher> QueryPlan::build(const Query& query, std::size_t bound) {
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
      break;
    case Query::Kind::negation:
      return match_without(build(query.children[0], bound), documents);
    case Query::Kind::optional:
      return match_optionally(build(query.children[0], bound), documents);
    case Query::Kind::term:
      add_term(children, query, dictionary_of(query), query.text, query.text_fields);
      if (query.is_stemmed) add_stems(children, query);
      break;
    case Query::Kind::pattern:
      for (const std::string& term : expansions_[expansion_of_.at(&query)].terms)
        add_term(children, query, dictionary_of(query), term, query.text_fields);
      break;
    case Query::Kind::missing:
      records_ += documents;
      return match_tag(index_.contents().missing(*query.field));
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
  return match_all_of(std::move(children), query);
}

}  // namespace banyan::search
