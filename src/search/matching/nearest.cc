#include "search/matching/nearest.h"

namespace banyan::search {
namespace {

// A walk visits about this many vectors for each candidate that it keeps, and computes a bound for
// each. The search uses this to decide whether comparing all matches would be cheaper.
constexpr std::size_t kBoundsOfWidth = 16;

}  // namespace

NearestSearch::NearestSearch(const Indexes& indexes, const Index& index, Query filter,
                             const Request& request, const Visibility& visibility,
                             const Measure& measure, std::size_t spare_room)
    : indexes_(indexes),
      index_(index),
      filter_(std::move(filter)),
      request_(request),
      visibility_(visibility),
      measure_(measure),
      count_(request.nearest->count),
      width_(count_ + request.nearest->extra_width.value_or(measure_.options().extra_width)),
      best_(count_ + spare_room) {
  if (measure_.options().is_flat() || request.nearest->avoids_graph ||
      measure_.vector_count() <= kBoundsOfWidth * width_)
    collect(true);
}

void NearestSearch::collect(bool computes_bounds) {
  computes_bounds_ = computes_bounds;
  hits_.emplace(indexes_, index_, filter_, request_, visibility_,
                computes_bounds ? static_cast<Collector*>(this) : nullptr);
}

// Until the best are known, any candidate may need its distance.
void NearestSearch::add(DocId base, const Window& matches, const double* scores,
                        std::int64_t& work) {
  matches.for_each([&](DocId offset) {
    if (const DocId ahead = matches.next(offset + 1); ahead != kWindowSize)
      measure_.prefetch_codes(base + ahead);
    work -= measure_.work_of_bound();
    const double bound = measure_.bound(base + offset);
    if (std::isnan(bound) || !best_.may_take(bound)) return;
    candidates_.push_back({bound, base + offset, scores == nullptr ? 0 : scores[offset]});
    if (candidates_.size() <= count_) work -= measure_.work_of_distance();
  });
}

void NearestSearch::measure_candidates(std::size_t count) {
  std::int64_t work = 0;
  measure_.keep_nearest(candidates_, count);
  for (const Measure::Near& each : candidates_)
    best_.offer({each.distance, each.score, each.doc}, work);
  candidates_.clear();
}

// A document can have several vectors. If the candidates belong to too few documents, the walk is
// repeated with a greater width.
bool NearestSearch::walk(const std::function<bool(DocId)>& admit, std::size_t budget) {
  for (std::size_t width = width_; width <= 16 * width_; width *= 4) {
    std::optional<std::vector<Measure::Near>> found =
        measure_.walk(breadth_of(width), admit, budget);
    if (!found) break;
    if (found->size() < count_) continue;
    candidates_ = *std::move(found);
    return true;
  }
  return false;
}

std::size_t NearestSearch::walk_budget() const {
  return std::max(measure_.bounds_at_once(), 4 * kBoundsOfWidth * width_);
}

Result<bool> NearestSearch::walk_and_filter(const std::function<bool(DocId)>& admit) {
  Hits filter(indexes_, index_, filter_, request_, visibility_, nullptr);
  TRY(const std::optional<std::size_t> matches_max, filter.estimate(kWorkOfSlice));
  // Beyond this width, collecting the matches is cheaper.
  const std::size_t widest = std::max(2 * width_, matches_max.value_or(0) / (4 * kBoundsOfWidth));
  std::size_t width = width_ * measure_.vector_count() / (matches_max.value_or(0) + 1);
  for (width = std::max(width, width_) * 5 / 4; matches_max && width <= widest;) {
    std::optional<std::vector<Measure::Near>> near =
        measure_.walk(breadth_of(width), admit, walk_budget());
    if (!near) break;
    filter.keep_matches(*near);
    if (near->size() >= width_) return candidates_ = *std::move(near), true;
    width = width * width_ * 3 / (2 * near->size() + 1) + 1;
  }
  return false;
}

Result<bool> NearestSearch::advance(Watch* changes, bool has_lost_slots, std::int64_t& work) {
  const DocumentTable& documents = index_.documents();
  if (!hits_) {
    std::function<bool(DocId)> admit;
    if (visibility_.hides_any(documents))
      admit = [&](DocId doc) { return visibility_.shows(documents, doc); };
    const bool has_filter = filter_.kind != Query::Kind::everything || request_.keys;
    TRY(const bool has_found, has_filter ? walk_and_filter(admit) : walk(admit, walk_budget()));
    if (!has_found) collect(!has_filter);
  }
  while (hits_) {
    TRY(const bool is_done, hits_->advance(changes, work));
    // One candidate more than `best_` has room for sets its floor, as all the others would have.
    has_paused_ |= !is_done;
    if (has_paused_) measure_candidates(best_.room() + 1);
    if (!is_done) return false;
    if (has_lost_slots) hits_->leave_out_hidden();
    if (computes_bounds_ || choose_among(hits_->matches())) break;
    collect(true);
  }
  measure_candidates(count_);
  return true;
}

// Returns false if that would take too long.
bool NearestSearch::choose_among(const DocumentSet& matches) {
  const std::size_t count = matches.size();
  if (count <= measure_.bounds_at_once() &&
      count * count <= kBoundsOfWidth * width_ * measure_.vector_count()) {
    candidates_.reserve(count);
    for (DocId doc = matches.next(0), ahead = 0; doc != kNoDoc; doc = ahead) {
      ahead = matches.next(doc + 1);
      if (ahead != kNoDoc) measure_.prefetch_codes(ahead);
      if (const double bound = measure_.bound(doc); !std::isnan(bound))
        candidates_.push_back({bound, doc});
    }
  } else if (!walk([&](DocId doc) { return matches.has(doc); }, std::min(walk_budget(), count))) {
    return false;
  }
  if (request_.needs_scores()) hits_->keep_matches(candidates_);
  return true;
}

}  // namespace banyan::search
