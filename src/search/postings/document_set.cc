#include "search/postings/document_set.h"

namespace banyan::search {

DocId DocumentSet::next(DocId doc) const {
  for (DocId number = doc / kWindowSize, from = doc % kWindowSize; number < parts_.size();
       ++number, from = 0) {
    const Part& part = parts_[number];
    if (part.count == 0) continue;
    const DocId offset = part.members != nullptr ? part.members->next(from)
                         : part.count != 1       ? from
                         : part.only >= from     ? part.only
                                                 : kWindowSize;
    if (offset != kWindowSize) return number * kWindowSize + offset;
  }
  return kNoDoc;
}

DocumentSet::Part& DocumentSet::part_of(DocId number) {
  constexpr std::size_t kPartsMin = 32;
  if (number >= parts_.size())
    parts_.resize(std::max<std::size_t>(kPartsMin, number + number / 4 + 1));
  return parts_[number];
}

Window& DocumentSet::open(DocId number) {
  Part& part = part_of(number);
  if (part.members != nullptr) return *part.members;
  ++windows_;
  part.members =
      part.count <= 1 ? std::make_unique<Window>() : std::make_unique<Window>(Window::full());
  if (part.count == 1) part.members->add(part.only);
  return *part.members;
}

void DocumentSet::count(DocId number, std::int64_t more) {
  Part& part = parts_[number];
  part.count = static_cast<DocId>(part.count + more);
  size_ += static_cast<std::size_t>(more);
  if (part.members == nullptr || (part.count != 0 && part.count != kWindowSize)) return;
  part.members = nullptr;
  --windows_;
}

void DocumentSet::add(DocId doc) {
  if (has(doc)) return;
  open(doc / kWindowSize).add(doc % kWindowSize);
  count(doc / kWindowSize, 1);
}

DocId DocumentSet::add_all(DocId base, const Window& documents) {
  const DocId added = documents.count();
  if (Part& part = part_of(base / kWindowSize); part.count == 0 && added == 1)
    part.only = documents.next(0);
  else
    open(base / kWindowSize).add_all(documents);
  count(base / kWindowSize, added);
  return added;
}

bool DocumentSet::remove(DocId doc) {
  if (!has(doc)) return false;
  open(doc / kWindowSize).remove(doc % kWindowSize);
  count(doc / kWindowSize, -1);
  return true;
}

}  // namespace banyan::search
