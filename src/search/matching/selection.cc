#include "search/matching/selection.h"

namespace banyan::search {

Selection::Selection(std::shared_ptr<FrozenRows> rows, Best best, Page page,
                     bool ranks_are_distances)
    : rows_(std::move(rows)),
      best_(std::move(best)),
      page_(page),
      ranks_are_distances_(ranks_are_distances) {
  chosen_.reserve(std::min(best_.size(), page.end) - std::min(best_.size(), page.first));
}

Selection::Selection(std::shared_ptr<FrozenRows> rows, Scores scores)
    : rows_(std::move(rows)), scores_(std::move(scores)) {}

void Selection::sort_by(Loader keys, bool is_descending, Page page, UnixMs now) {
  sorting_.emplace(std::move(keys),
                   Ranking({{0, is_descending}}, page.first, page.end - page.first), is_descending,
                   now);
}

Result<bool> Selection::advance(Pipeline& pipeline, std::int64_t& work) {
  TRY_DO(rows_->check());
  TRY(const bool is_prepared, annotator == nullptr ? true : annotator->prepare(work));
  if (!is_prepared) return false;
  while (!pipeline.is_satisfied()) {
    if (work <= 0) return false;
    TRY(const bool has_more, step(pipeline, work));
    if (!has_more) break;
  }
  return true;
}

// Returns false if there was nothing left to do.
Result<bool> Selection::step(Pipeline& pipeline, std::int64_t& work) {
  if (const DocId doc = rows_->take_next(); doc != kNoDoc) {
    if (sorting_) return rank(doc, work), true;
    TRY_DO(deliver(pipeline, {NAN, doc, scores_.of(doc)}, work));
  } else if (sorting_) {
    std::uint64_t number = 0;
    const Emitted emitted = sorting_->ranking.emit(key_, number, work);
    if (emitted != Emitted::row) return emitted != Emitted::all;
    const auto next = static_cast<DocId>(sorting_->is_descending ? ~number : number);
    TRY_DO(deliver(pipeline, {NAN, next, scores_.of(next)}, work));
  } else if (best_.size() > page_.first) {
    const Best::Match worst = best_.take_worst(work);
    if (best_.size() < page_.end)
      chosen_.push_back({ranks_are_distances_ ? worst.rank : NAN, worst.doc, worst.score});
  } else {
    if (chosen_.empty()) return false;
    TRY_DO(deliver(pipeline, chosen_.back(), work));
    chosen_.pop_back();
  }
  return true;
}

// As in RediSearch, the number of the document decides between equal keys.
void Selection::rank(DocId doc, std::int64_t& work) {
  const Row* const saved = rows_->saved(doc);
  if (saved == nullptr) sorting_->keys.fill(row_, doc, NAN, sorting_->now);
  key_.resize(1);
  key_[0] = cell(saved == nullptr ? row_ : *saved, kSortSlot);
  work -= sorting_->keys.work() + std::ssize(key_[0].text) / 16;
  const DocId flipped = sorting_->is_descending ? kNoDoc : 0;
  const std::optional<std::uint64_t> dropped = sorting_->ranking.add(key_, doc ^ flipped, work);
  if (dropped != (doc ^ flipped)) rows_->keep(doc);
  if (dropped) rows_->release(static_cast<DocId>(*dropped) ^ flipped);
}

Result<> Selection::deliver(Pipeline& pipeline, Measure::Near found, std::int64_t& work) {
  const bool has_changed = annotator != nullptr && rows_->saved(found.doc) != nullptr;
  found.score /= top_score;
  rows_->read(row_, found, work);
  if (annotator != nullptr) annotator->annotate(row_, found.doc, has_changed, work);
  ++delivered;
  return pipeline.push(row_, work);
}

void Selection::freeze(Watch& watch) {
  if (best_.size() > page_.first)
    best_.for_each([this](const Best::Match& match) { rows_->keep(match.doc); });
  for (const Measure::Near& each : chosen_) rows_->keep(each.doc);
  watch.before_change = [rows = rows_](DocId doc, const store::Entry& entry) {
    rows->before_change(doc, entry);
  };
}

std::size_t Selection::memory_bytes() const {
  return rows_->memory_bytes() + scores_.memory_bytes() + best_.memory_bytes() +
         chosen_.capacity() * sizeof(Measure::Near) +
         (sorting_ ? sorting_->ranking.memory_bytes() : 0);
}

}  // namespace banyan::search
