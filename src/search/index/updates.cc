#include "search/index/updates.h"

namespace banyan::search {

Update& Updates::open(Index& index, const store::Key& key, const store::Entry* entry, UnixMs now) {
  if (size_ == 0 || all_[size_ - 1]->index != &index) index.prefetch();
  if (size_ == all_.size()) all_.push_back(std::make_unique<Update>(analyser_));
  Update& update = *all_[size_++];
  update.index = &index;
  update.key = key;
  update.entry = entry;
  update.now = now;
  update.doc = kNoDoc;
  update.before = {};
  update.edits.clear();
  update.captured.clear();
  if (entry == nullptr) return update;
  index.extractor().capture(*entry, update.captured);
  update.present.read(index.extractor(), update.captured, now);
  bytes_ += update.captured.size();
  return update;
}

void Updates::add(Index& index, const store::Key& key, Bytes before, const store::Entry* entry,
                  UnixMs now) {
  Update& update = open(index, key, entry, now);
  update.before = before;
  update.is_unchanged = false;
  bytes_ += before.size();
  const bool has_old = !before.empty(), has_present = entry != nullptr;
  if (has_old) update.old.read(index.extractor(), before, 0);
  for (std::size_t field = 0; field < index.extractor().definition().fields.size(); ++field) {
    if (has_old && has_present && update.old.agrees_with(update.present, field)) continue;
    if (has_old) update.edits.push_back({field, false, update.old.analyse(field)});
    if (has_present) update.edits.push_back({field, true, update.present.analyse(field)});
  }
}

std::int64_t Updates::add_unchanged(Index& index, const store::Key& key, const store::Entry& entry,
                                    UnixMs now, std::size_t first_field) {
  Update& update = open(index, key, &entry, now);
  update.before = update.captured;
  update.is_unchanged = true;
  for (std::size_t field = first_field; field < update.present.values().size(); ++field)
    update.edits.push_back({field, true, update.present.analyse(field)});
  return Index::work_of(update.captured.size());
}

void Updates::prefetch() {
  for (int step = 0; step < Index::kPrefetchSteps; ++step) {
    const Index* previous = nullptr;
    for (const std::unique_ptr<Update>& update : std::span(all_).first(size_))
      update->index->prefetch(*update, step,
                              std::exchange(previous, update->index) == update->index);
  }
}

void Updates::clear() {
  if (bytes_ > 2 * kBytesMax || all_.size() > 2 * kSizeMax) all_.clear();
  size_ = bytes_ = 0;
}

}  // namespace banyan::search
