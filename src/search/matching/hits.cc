#include "search/matching/hits.h"

namespace banyan::search {
namespace {

constexpr std::int64_t kWorkOfWindow = 40, kWorkOfLoading = 60;

}  // namespace

Loader::Loader(const Indexes& indexes, const Index& index, std::vector<Load> loads,
               const std::deque<Measure>& measures)
    : indexes_(indexes), index_(index), measures_(measures), loads_(std::move(loads)) {
  for (const Load& load : loads_) sources_.emplace_back(load.path, index.definition().is_json);
}

void Loader::fill(Row& row, const Measure::Near& found, UnixMs now) const {
  if (loads_.empty()) return;
  const store::Entry* entry = nullptr;
  row.reserve(loads_.back().slot + 1);
  for (std::size_t i = 0; i < loads_.size(); ++i) {
    const Load& load = loads_[i];
    if (load.kind == Load::Kind::score) {
      set_cell(row, load.slot, Value::of_number(found.score));
    } else if (load.kind == Load::Kind::distance) {
      const double distance = load.distance == 0 && !std::isnan(found.distance)
                                  ? found.distance
                                  : measures_[load.distance].distance(found.doc);
      if (!std::isnan(distance)) set_cell(row, load.slot, Value::of_number(distance));
    } else {
      if (entry == nullptr) entry = indexes_.entry_of(index_.documents().at(found.doc).key());
      CHECK(entry != nullptr);
      set_cell(row, load.slot, sources_[i].load(load, *entry, now));
    }
  }
}

Hits::Hits(const Indexes& indexes, const Index& index, Query query, const Request& request,
           Loader loader, const Measure* measure, std::size_t bytes_max)
    : index_(index),
      request_(request),
      loader_(std::move(loader)),
      measure_(measure),
      wants_scores_(request.needs_scores()),
      plan_(indexes, index, std::move(query), request.options),
      bytes_max_(bytes_max) {}

Result<bool> Hits::advance(Watch* changes, UnixMs now, std::int64_t& work) {
  std::vector<DocId> changed;
  if (changes != nullptr) {
    for (const auto& [dictionary, term] : std::exchange(changes->new_terms, {}))
      plan_.note_new_term(*dictionary, term);
    changed.swap(changes->documents);
  }
  TRY(const bool is_expanded, plan_.expand(work));
  if (!is_expanded) return false;  // no document has been visited yet
  if (built_.root == nullptr || !changed.empty()) built_ = plan_.build();
  revisit(changed, now);
  // Loading takes much longer than matching, so that a whole window would exceed the slice.
  const DocId step = std::min(built_.step, loader_.is_empty() ? kWindowSize : kWindowSize / 8);
  while (bytes_ + hits_.size() * sizeof(Hit) <= bytes_max_) {
    const DocId first = built_.root->skip(next_);
    if (first >= index_.documents().end()) return true;
    if (work <= 0) return false;
    const DocId base = first - first % kWindowSize;
    const DocId begin = std::max(next_, first - first % 64);
    next_ = std::min(begin + step, base + kWindowSize);
    Window candidates = index_.documents().live_in(base / kWindowSize);
    candidates.keep_between(begin - base, next_ - base);
    visit(base, candidates, now, work);
  }
  return too_much_memory(bytes_max_);
}

Result<std::optional<std::size_t>> Hits::estimate(std::int64_t work) {
  TRY(const bool is_expanded, plan_.expand(work));
  if (!is_expanded) return std::nullopt;
  built_ = plan_.build();
  return built_.root->estimate;
}

const std::vector<Hits::Hit>& Hits::among(std::vector<DocId> documents, UnixMs now) {
  if (std::exchange(next_, kNoDoc) != 0) built_ = plan_.build();  // matchers only move forward
  hits_.clear();
  revisit(documents, now);
  return hits_;
}

// This work is not limited, or a query could fall behind the writers for ever. It is less than the
// writes have cost.
void Hits::revisit(std::vector<DocId>& changed, UnixMs now) {
  std::erase_if(changed, [this](DocId doc) { return doc >= next_; });
  std::ranges::sort(changed);
  for (auto each = changed.begin(); each != changed.end();) {
    const DocId window = *each / kWindowSize;
    Window candidates;
    for (; each != changed.end() && *each / kWindowSize == window; ++each) {
      candidates.add(*each % kWindowSize);
      valid_from_[*each] = hits_.size();
    }
    candidates.keep_only(index_.documents().live_in(window));
    std::int64_t work = 0;
    visit(window * kWindowSize, candidates, now, work);
  }
}

void Hits::visit(DocId base, Window candidates, UnixMs now, std::int64_t& work) {
  const DocumentTable& documents = index_.documents();
  work -= kWorkOfWindow;
  if (candidates.is_empty()) return;
  Window matches;
  built_.root->match(base, candidates, matches, work);
  if (matches.is_empty()) return;
  const bool is_scored = wants_scores_ && built_.has_scores;
  double scores[kWindowSize];  // only the places of the matches are used
  if (is_scored) {
    matches.for_each([&](DocId offset) {
      scores[offset] = 0;
      prefetch_line(&documents.at(base + offset).length);
    });
    built_.root->add_scores(matches, 1, scores);
  }
  matches.for_each([&](DocId offset) {
    const DocId doc = base + offset;
    work -= is_scored ? 3 : 1;
    if (request_.keys && !request_.keys->contains(documents.at(doc).key())) return;
    const double score = is_scored ? scores[offset] * documents.scores.get(doc) : 0;
    if (measure_ != nullptr) {
      if (const DocId ahead = matches.next(offset + 1); ahead != kWindowSize)
        measure_->prefetch_codes(base + ahead);
      work -= measure_->work_of_bound();
      const double bound = measure_->bound(doc);
      if (std::isnan(bound)) return;
      hits_.push_back({doc, static_cast<std::uint32_t>(bounds_.size()), score});
      return bounds_.push_back(bound);
    }
    hits_.push_back({doc, static_cast<std::uint32_t>(rows_.size()), score});
    if (loader_.is_empty() || bytes_ > bytes_max_) return;
    loader_.fill(rows_.emplace_back(), {NAN, doc, score}, now);
    const std::size_t bytes = memory_of(rows_.back());
    bytes_ += bytes;
    work -= kWorkOfLoading + static_cast<std::int64_t>(bytes / 4);
  });
}

std::vector<Hits::Hit>& Hits::finish(const Scope& scope, UnixMs now) {
  const DocumentTable& documents = index_.documents();
  if (valid_from_.empty() && documents.expiries.is_unused() && scope.slot_count == 0) return hits_;
  std::vector<bool> has_changed(valid_from_.empty() ? 0 : next_);
  for (const auto& [doc, position] : valid_from_) has_changed[doc] = true;
  std::size_t kept = 0;
  for (std::size_t i = 0; i < hits_.size(); ++i) {
    const DocId doc = hits_[i].doc;
    if (doc < has_changed.size() && has_changed[doc] && i < valid_from_[doc]) continue;
    if (is_visible(documents, doc, scope, now)) hits_[kept++] = hits_[i];
  }
  hits_.resize(kept);
  return hits_;
}

}  // namespace banyan::search
