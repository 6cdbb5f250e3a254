#include "search/matching/frozen_rows.h"

namespace banyan::search {
namespace {

constexpr std::int64_t kWorkOfLookup = 80, kWorkOfLoad = 15;
constexpr std::size_t kBytesOfSavedRow = 48;

}  // namespace

Loader::Loader(const Indexes& indexes, const Index& index,
               std::shared_ptr<const BoundRequest> bound, std::vector<Load> loads,
               const Numbers* sorted_by)
    : indexes_(indexes),
      index_(index),
      bound_(std::move(bound)),
      loads_(std::move(loads)),
      sorted_by_(sorted_by) {
  sources_.reserve(loads_.size());
  bool reads_entry = false;
  for (const Load& load : loads_) {
    width_ = std::max(width_, load.slot + 1);
    sources_.emplace_back(load.path, index.definition().is_json);
    reads_entry |= load.kind != Load::Kind::key && load.kind < Load::Kind::score;
    work_ += load.kind == Load::Kind::distance ? bound_->measures[load.distance].work_of_distance()
                                               : kWorkOfLoad;
  }
  if (reads_entry) work_ += kWorkOfLookup;
}

void Loader::fill(Row& row, DocId doc, double distance, UnixMs now,
                  const store::Entry* entry) const {
  row.resize(width_);
  for (Value& value : row) value.kind = Value::Kind::missing, value.number = 0, value.text.clear();
  if (const double number = sorted_by_ ? sorted_by_->first_of(doc) : NAN; !std::isnan(number))
    set_cell(row, kSortSlot, Value::of_number(number));
  for (std::size_t i = 0; i < loads_.size(); ++i) {
    const Load& load = loads_[i];
    const Bytes key = index_.documents().at(doc).key();
    if (load.kind == Load::Kind::key) {
      row[load.slot].kind = Value::Kind::text;
      row[load.slot].text.assign(key);
    } else if (load.kind == Load::Kind::distance) {
      const double its = load.distance == 0 && !std::isnan(distance)
                             ? distance
                             : bound_->measures[load.distance].distance(doc, entry);
      if (!std::isnan(its)) set_cell(row, load.slot, Value::of_number(its));
    } else if (load.kind < Load::Kind::score) {
      if (entry == nullptr) entry = indexes_.entry_of(key);
      CHECK(entry != nullptr);
      row[load.slot] = sources_[i].load(load, *entry, now);
    }
  }
}

void Loader::set_scores(Row& row, const Measure::Near& found) const {
  for (const Load& load : loads_) {
    const double number = load.kind == Load::Kind::score      ? found.score
                          : load.kind == Load::Kind::nearness ? found.distance
                                                              : NAN;
    if (!std::isnan(number))
      row[load.slot].kind = Value::Kind::number, row[load.slot].number = number;
  }
}

DocId FrozenRows::take_next() {
  if (!taken_next_.empty()) {
    const DocId doc = taken_next_.back();
    taken_next_.pop_back();
    return doc;
  }
  if (untaken_.size() == 0) return kNoDoc;
  next_ = untaken_.next(next_);
  (void)untaken_.remove(next_);
  return next_;
}

// The number of a key that has been deleted may belong to another key by now.
void FrozenRows::keep(DocId doc) {
  if (saved(doc) == nullptr) kept_.add(doc);
}

void FrozenRows::release(DocId doc) {
  if (kept_.remove(doc) || saved_.empty()) return;
  if (const auto row = saved_.extract(doc)) {
    saved_bytes_ -= kBytesOfSavedRow + memory_of(row.mapped());
    (void)holding_.resize(saved_bytes_);  // it shrinks
  }
}

const Row* FrozenRows::saved(DocId doc) const {
  const auto found = saved_.find(doc);
  return found == saved_.end() ? nullptr : &found->second;
}

void FrozenRows::read(Row& row, const Measure::Near& found, std::int64_t& work) {
  if (const Row* const old = saved(found.doc))
    row = *old;
  else
    loader_.fill(row, found.doc, found.distance, now_);
  release(found.doc);
  loader_.set_scores(row, found);
  work -= loader_.work() + static_cast<std::int64_t>(memory_of(row) / 16);
}

void FrozenRows::before_change(DocId doc, const store::Entry& entry) {
  if (!failure_) return;
  if (untaken_.remove(doc))
    taken_next_.push_back(doc);
  else if (!kept_.remove(doc))
    return;
  Row& row = saved_[doc];
  loader_.fill(row, doc, NAN, now_, &entry);
  saved_bytes_ += kBytesOfSavedRow + memory_of(row);
  failure_ = holding_.resize(saved_bytes_);
}

}  // namespace banyan::search
