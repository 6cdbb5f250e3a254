#include "search/matching/collectors.h"

namespace banyan::search {

auto Best::order() const {
  return [this](const Match& a, const Match& b) { return precedes(a, b); };
}

void Best::add(DocId base, const Window& matches, const double* scores, std::int64_t& work) {
  if (numbers_ == nullptr && scores == nullptr && floor_ && !precedes({0, 0, base}, *floor_))
    return;
  matches.for_each([&](DocId offset) {
    const double score = scores == nullptr ? 0 : scores[offset];
    if (numbers_ == nullptr) return offer({-score, score, base + offset}, work);
    // A document without a value comes last in either direction.
    const double number = numbers_->first_of(base + offset);
    const double rank =
        std::min(is_descending_ ? -number : number, std::numeric_limits<double>::max());
    offer({std::isnan(number) ? INFINITY : rank, score, base + offset}, work);
  });
}

void Best::insert(const Match& match, std::int64_t& work) {
  constexpr std::size_t kFirstRoom = 32;
  // The last steps of growth are left out, because copying a large heap would exceed the slice.
  if (const std::size_t size = heap_.size(); size == heap_.capacity() && size <= room_)
    heap_.reserve(8 * size + kFirstRoom > room_ ? room_ + 1 : 2 * size + kFirstRoom);
  heap_.push_back(match);
  std::ranges::push_heap(heap_, order());
  work -= 5;
  if (++size_ > room_) floor_ = take_worst(work);
}

Best::Match Best::take_worst(std::int64_t& work) {
  --size_;
  while (true) {
    const std::int64_t levels = std::bit_width(heap_.size());
    work -= levels * levels * levels / 16;  // the lower levels are not in the caches
    std::ranges::pop_heap(heap_, order());
    const Match worst = heap_.back();
    heap_.pop_back();
    if (!worst.is_forgotten) return worst;
  }
}

void Best::forget(const DocumentSet& documents) {
  for (Match& match : heap_)
    if (!match.is_forgotten && documents.has(match.doc)) match.is_forgotten = true, --size_;
  if (heap_.size() <= 2 * size_) return;
  std::erase_if(heap_, [](const Match& match) { return match.is_forgotten; });
  std::ranges::make_heap(heap_, order());
}

void Scores::add(DocId base, const Window& matches, const double* scores, std::int64_t& work) {
  if (scores == nullptr) return;
  by_window_.resize(std::max<std::size_t>(by_window_.size(), base / kWindowSize + 1));
  std::vector<Scored>& all = by_window_[base / kWindowSize];
  matches.for_each([&](DocId offset) {
    all.insert(std::ranges::lower_bound(all, base + offset, {}, &Scored::doc),
               {base + offset, scores[offset]});
    ++count_;
    work -= 5;
  });
}

void Scores::forget(const DocumentSet& documents) {
  documents.for_each([this](DocId doc) {
    if (doc / kWindowSize >= by_window_.size()) return;
    std::vector<Scored>& all = by_window_[doc / kWindowSize];
    const auto found = std::ranges::equal_range(all, doc, {}, &Scored::doc);
    count_ -= found.size();
    all.erase(found.begin(), found.end());
  });
}

double Scores::of(DocId doc) const {
  if (doc / kWindowSize >= by_window_.size()) return 0;
  const auto found = std::ranges::equal_range(by_window_[doc / kWindowSize], doc, {}, &Scored::doc);
  return found.empty() ? 0 : found.front().score;
}

}  // namespace banyan::search
