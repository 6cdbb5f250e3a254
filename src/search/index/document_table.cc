#include "search/index/document_table.h"

#include "topology/slot_map.h"

namespace banyan::search {

void DocumentTable::prefetch(std::uint64_t hash, int step, DocId& doc) const {
  if (step == 0) return slots_.of(hash).prefetch(hash), prefetch_line(pages_.data());
  if (step == 1) doc = slots_.of(hash).find(hash, [](DocId) { return true; }).value_or(first_free_);
  const Page* const page = doc < end() ? pages_[doc / kWindowSize].get() : nullptr;
  const DocId offset = doc % kWindowSize;
  if (page == nullptr) return;
  if (step == 1) {
    prefetch_line(page);
    page->live.prefetch(offset);
    if (doc == first_free_) page->used.prefetch(offset);
  } else if (offset < page->documents.size()) {
    const Document& document = page->documents[offset];
    step == 2 ? prefetch_line(&document) : prefetch_line(document.key_bytes.get());
  }
}

DocId DocumentTable::add(Bytes key, std::uint64_t hash) {
  DocId number = first_free_ / kWindowSize;
  while (number < pages_.size() && pages_[number] != nullptr &&
         pages_[number]->count == kWindowSize)
    ++number;
  CHECK(number < kNoDoc / kWindowSize);
  if (number >= pages_.size()) pages_.resize(number + 1);
  if (pages_[number] == nullptr) pages_[number] = std::make_unique<Page>();
  Page& page = *pages_[number];
  const DocId offset =
      page.used.next_absent(number == first_free_ / kWindowSize ? first_free_ % kWindowSize : 0);
  page.used.add(offset);
  ++page.count;
  if (offset >= page.documents.size()) page.documents.resize(std::bit_ceil(offset + 1));
  const bool has_slot = !topology::is_control_key(key);
  Document& document = page.documents[offset] = {
      .key_bytes = std::make_unique_for_overwrite<char[]>(key.size()),
      .key_size = static_cast<std::uint32_t>(key.size()),
      .cluster_slot = has_slot ? static_cast<std::uint16_t>(topology::cluster_slot(key)) : kNoSlot,
      .codis_slot = has_slot ? static_cast<std::uint16_t>(topology::codis_slot(key)) : kNoSlot};
  std::ranges::copy(key, document.key_bytes.get());
  key_bytes_ += key.size();
  const DocId doc = number * kWindowSize + offset;
  first_free_ = doc + 1;
  slots_.insert(hash, doc);
  return doc;
}

bool DocumentTable::erase(DocId doc, std::uint64_t hash) {
  CHECK(!is_live(doc));
  slots_.erase(hash, doc);
  key_bytes_ -= at(doc).key_size;
  at(doc) = {};
  first_free_ = std::min(first_free_, doc);
  const DocId number = doc / kWindowSize;
  pages_[number]->used.remove(doc % kWindowSize);
  if (--pages_[number]->count != 0) return false;
  pages_[number] = nullptr;
  while (!pages_.empty() && pages_.back() == nullptr) pages_.pop_back();
  expiries.clear_window(number);
  scores.clear_window(number);
  return true;
}

void DocumentTable::set_live(DocId doc, bool is_live) {
  Window& live = pages_[doc / kWindowSize]->live;
  if (live.has(doc % kWindowSize) == is_live) return;
  is_live ? live.add(doc % kWindowSize) : live.remove(doc % kWindowSize);
  is_live ? ++live_count_ : --live_count_;
}

const Window& DocumentTable::live_in(DocId window) const {
  static constexpr Window kNone;
  return window < pages_.size() && pages_[window] != nullptr ? pages_[window]->live : kNone;
}

std::size_t DocumentTable::memory_bytes() const {
  std::size_t bytes =
      key_bytes_ + slots_.memory_bytes() + expiries.memory_bytes() + scores.memory_bytes();
  for (const std::unique_ptr<Page>& page : pages_)
    if (page != nullptr) bytes += sizeof(Page) + page->documents.capacity() * sizeof(Document);
  return bytes;
}

}  // namespace banyan::search
