#include "search/matching/nearest.h"

namespace banyan::search {
namespace {

// A walk visits about this many vectors for each candidate that it keeps, and computes a bound for
// each. The search uses this to decide whether comparing all matches would be cheaper.
constexpr std::size_t kBoundsOfWidth = 16;

}  // namespace

NearestSearch::NearestSearch(const Indexes& indexes, const Index& index, Query filter,
                             const Request& request, const std::deque<Measure>& measures,
                             std::size_t bytes_max)
    : indexes_(indexes),
      index_(index),
      filter_(std::move(filter)),
      request_(request),
      measures_(measures),
      measure_(measures[0]),
      count_(request.nearest->count),
      width_(count_ + request.nearest->extra_width.value_or(measure_.options().extra_width)),
      bytes_max_(bytes_max) {
  if (measure_.options().is_flat() || request.nearest->avoids_graph ||
      measure_.vector_count() <= kBoundsOfWidth * width_)
    collect(true);
}

void NearestSearch::collect(bool computes_bounds) {
  computes_bounds_ = computes_bounds;
  hits_.emplace(indexes_, index_, filter_, request_, Loader(indexes_, index_, {}, measures_),
                computes_bounds ? &measure_ : nullptr, bytes_max_);
}

// A document can have several vectors. If the candidates belong to too few documents, the walk is
// repeated with a greater width.
bool NearestSearch::walk(const std::function<bool(DocId)>& admit, std::size_t budget) {
  for (std::size_t width = width_; width <= 16 * width_; width *= 4) {
    std::optional<std::vector<Measure::Near>> found =
        measure_.walk(breadth_of(width), admit, budget);
    if (!found) break;
    if (found->size() < count_) continue;
    found_ = *std::move(found);
    return true;
  }
  return false;
}

std::size_t NearestSearch::walk_budget() const {
  return std::max(measure_.bounds_at_once(), 4 * kBoundsOfWidth * width_);
}

Result<bool> NearestSearch::walk_and_filter(const std::function<bool(DocId)>& admit, UnixMs now) {
  Hits filter(indexes_, index_, filter_, request_, Loader(indexes_, index_, {}, measures_), nullptr,
              bytes_max_);
  TRY(const std::optional<std::size_t> matches_max, filter.estimate(kWorkOfSlice));
  // Beyond this width, collecting the matches is cheaper.
  const std::size_t widest = std::max(2 * width_, matches_max.value_or(0) / (4 * kBoundsOfWidth));
  std::size_t width = width_ * measure_.vector_count() / (matches_max.value_or(0) + 1);
  for (width = std::max(width, width_) * 5 / 4; matches_max && width <= widest;) {
    std::optional<std::vector<Measure::Near>> near =
        measure_.walk(breadth_of(width), admit, walk_budget());
    if (!near) break;
    std::ranges::sort(*near, {}, &Measure::Near::doc);
    std::vector<DocId> documents;
    for (const Measure::Near& each : *near) documents.push_back(each.doc);
    const std::vector<Hits::Hit>& passed = filter.among(std::move(documents), now);
    if (passed.size() < width_) {
      width = width * width_ * 3 / (2 * passed.size() + 1) + 1;
      continue;
    }
    for (const Hits::Hit& hit : passed)
      found_.push_back({std::ranges::lower_bound(*near, hit.doc, {}, &Measure::Near::doc)->distance,
                        hit.doc, hit.score});
    return true;
  }
  return false;
}

Result<bool> NearestSearch::advance(Watch* changes, const Scope& scope, UnixMs now,
                                    std::int64_t& work) {
  const DocumentTable& documents = index_.documents();
  if (!hits_) {
    std::function<bool(DocId)> admit;
    if (scope.slot_count != 0 || !documents.expiries.is_unused())
      admit = [&](DocId doc) { return is_visible(documents, doc, scope, now); };
    const bool has_filter = filter_.kind != Query::Kind::everything || request_.keys;
    TRY(const bool has_found,
        has_filter ? walk_and_filter(admit, now) : walk(admit, walk_budget()));
    if (!has_found) collect(!has_filter);
  }
  while (hits_) {
    TRY(const bool is_done, hits_->advance(changes, now, work));
    if (!is_done) return false;
    if (choose_among(hits_->finish(scope, now))) break;
    collect(true);
  }
  measure_.keep_nearest(found_, count_);
  return true;
}

// Returns false if that would take too long.
bool NearestSearch::choose_among(std::span<const Hits::Hit> matches) {
  const bool are_few =
      matches.size() <= measure_.bounds_at_once() &&
      matches.size() * matches.size() <= kBoundsOfWidth * width_ * measure_.vector_count();
  if (computes_bounds_ || are_few) {
    found_.reserve(matches.size());
    for (const Hits::Hit& hit : matches) {
      if (!computes_bounds_ && &hit != &matches.back()) measure_.prefetch_codes((&hit)[1].doc);
      const double bound = computes_bounds_ ? hits_->bounds()[hit.row] : measure_.bound(hit.doc);
      if (!std::isnan(bound)) found_.push_back({bound, hit.doc, hit.score});
    }
    return true;
  }
  std::vector<bool> is_match(index_.documents().end());
  for (const Hits::Hit& hit : matches) is_match[hit.doc] = true;
  if (!walk([&](DocId doc) { return is_match[doc]; }, std::min(walk_budget(), matches.size())))
    return false;
  std::ranges::sort(found_, {}, &Measure::Near::doc);
  for (const Hits::Hit& hit : matches) {
    if (hit.score == 0) continue;
    const auto place = std::ranges::lower_bound(found_, hit.doc, {}, &Measure::Near::doc);
    if (place != found_.end() && place->doc == hit.doc) place->score = hit.score;
  }
  return true;
}

}  // namespace banyan::search
