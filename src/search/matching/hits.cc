#include "search/matching/hits.h"

namespace banyan::search {

Hits::Hits(const Indexes& indexes, const Index& index, Query query, const Request& request,
           const Visibility& visibility, Collector* collector)
    : index_(index),
      request_(request),
      visibility_(visibility),
      collector_(collector),
      wants_scores_(request.needs_scores()),
      plan_(indexes, index, std::move(query)),
      scoring_(indexes, index, request, plan_.recount()) {
  if (wants_scores_ && Scoring::needs_observers(request.scorer)) plan_.observe();
}

// Calls visit(matches, scores) unless there are none.
template <class Visit>
void Hits::match(DocId base, const Window& candidates, std::int64_t& work, const Visit& visit) {
  constexpr std::int64_t kWorkOfWindow = 40;
  const DocumentTable& documents = index_.documents();
  work -= kWorkOfWindow;
  if (candidates.is_empty()) return;
  Window matches;
  built_.root->match(base, candidates, matches, work);
  if (request_.keys || visibility_.hides_any(documents))
    matches.for_each([&](DocId offset) {
      work -= request_.keys ? 20 : 1;
      if (!visibility_.shows(documents, base + offset) ||
          (request_.keys && !request_.keys->contains(documents.at(base + offset).key())))
        matches.remove(offset);
    });
  if (matches.is_empty()) return;
  if (!wants_scores_ || !scoring_.has_scores(built_)) return visit(matches, nullptr);
  double scores[kWindowSize];  // only the places of the matches are used
  scoring_.score(built_, base, matches, scores, work);
  if (request_.scorer == Scorer::bm25std_norm)
    matches.for_each([&](DocId offset) { top_score_ = std::max(top_score_, scores[offset]); });
  visit(matches, scores);
}

void Hits::visit(DocId base, const Window& candidates, std::int64_t& work) {
  match(base, candidates, work, [&](const Window& matches, const double* scores) {
    work -= matches_.add_all(base, matches);
    if (collector_ != nullptr) collector_->add(base, matches, scores, work);
  });
}

Result<bool> Hits::advance(Watch* changes, std::int64_t& work) {
  std::vector<DocId> changed;
  if (changes != nullptr) {
    for (const auto& [dictionary, term] : std::exchange(changes->new_terms, {}))
      plan_.note_new_term(*dictionary, term);
    changed.swap(changes->documents);
  }
  TRY(const bool is_expanded, plan_.expand(work));
  if (!is_expanded) return false;  // no document has been visited yet
  if (built_.root == nullptr || !changed.empty()) built_ = plan_.build();
  // These two scorers may have to read each key.
  if (wants_scores_ && (request_.scorer == Scorer::tfidf || request_.scorer == Scorer::hamming))
    built_.step = std::min<DocId>(built_.step, 64);
  revisit(changed);
  while (true) {
    const DocId first = built_.root->skip(next_);
    if (first >= index_.documents().end()) return true;
    if (work <= 0) return false;
    const DocId base = first - first % kWindowSize;
    const DocId begin = std::max(next_, first - first % 64);
    next_ = std::min(begin + built_.step, base + kWindowSize);
    Window candidates = index_.documents().live_in(base / kWindowSize);
    candidates.keep_between((begin - base) / 64 * 64, (next_ - base + 63) / 64 * 64);
    if (begin % 64 != 0 || next_ % 64 != 0)
      candidates.for_each([&](DocId offset) {
        if (base + offset < begin || base + offset >= next_) candidates.remove(offset);
      });
    visit(base, candidates, work);
  }
}

void Hits::forget(std::span<const DocId> documents) {
  DocumentSet gone;
  for (const DocId doc : documents)
    if (matches_.remove(doc)) gone.add(doc);
  if (collector_ != nullptr && gone.size() != 0) collector_->forget(gone);
}

// This work is not limited, or a query could fall behind the writers for ever. It is less than the
// writes have cost.
void Hits::revisit(std::vector<DocId>& changed) {
  std::erase_if(changed, [this](DocId doc) { return doc >= next_; });
  std::ranges::sort(changed);
  forget(changed);
  for (auto each = changed.begin(); each != changed.end();) {
    const DocId window = *each / kWindowSize;
    Window candidates;
    for (; each != changed.end() && *each / kWindowSize == window; ++each)
      candidates.add(*each % kWindowSize);
    candidates.keep_only(index_.documents().live_in(window));
    std::int64_t work = 0;
    visit(window * kWindowSize, candidates, work);
  }
}

// This is not sliced either, because slots may go on leaving for longer than the query can wait.
void Hits::leave_out_hidden() {
  std::vector<DocId> hidden;
  matches_.for_each([&](DocId doc) {
    if (!visibility_.shows(index_.documents(), doc)) hidden.push_back(doc);
  });
  forget(hidden);
}

Result<std::optional<std::size_t>> Hits::estimate(std::int64_t work) {
  TRY(const bool is_expanded, plan_.expand(work));
  if (!is_expanded) return std::nullopt;
  built_ = plan_.build();
  return built_.root->estimate;
}

void Hits::keep_matches(std::vector<Measure::Near>& documents) {
  if (std::exchange(next_, kNoDoc) != 0) built_ = plan_.build();  // matchers only move forward
  std::ranges::sort(documents, {}, &Measure::Near::doc);
  auto kept = documents.begin();
  for (auto first = documents.begin(), end = first; first != documents.end(); first = end) {
    const DocId base = first->doc - first->doc % kWindowSize;
    Window candidates;
    for (; end != documents.end() && end->doc < base + kWindowSize; ++end)
      candidates.add(end->doc - base);
    candidates.keep_only(index_.documents().live_in(base / kWindowSize));
    std::int64_t work = 0;
    match(base, candidates, work, [&](const Window& matches, const double* scores) {
      for (const Measure::Near& each : std::span(first, end))
        if (const DocId offset = each.doc - base; matches.has(offset))
          *kept++ = {each.distance, each.doc, scores == nullptr ? 0 : scores[offset]};
    });
  }
  documents.erase(kept, documents.end());
}

}  // namespace banyan::search
