// DocumentSet: any set of documents. It takes a bit for each document of a window in which it has
// several but not all.
//
// Threads   None.
#pragma once

#include <memory>

#include "search/postings/window.h"

namespace banyan::search {

class DocumentSet {
 public:
  bool has(DocId doc) const {
    if (doc / kWindowSize >= parts_.size()) return false;
    const Part& part = parts_[doc / kWindowSize];
    if (part.members != nullptr) return part.members->has(doc % kWindowSize);
    return part.count == 1 ? part.only == doc % kWindowSize : part.count != 0;
  }
  std::size_t size() const { return size_; }
  // Returns the first member from `doc` on, or kNoDoc.
  DocId next(DocId doc) const;
  template <class Visit>
  void for_each(const Visit& visit) const {
    for (DocId doc = next(0); doc != kNoDoc; doc = next(doc + 1)) visit(doc);
  }

  void add(DocId doc);
  // Requires: none of these documents is a member. Returns their number.
  DocId add_all(DocId base, const Window& documents);
  // Returns false if it was not a member.
  bool remove(DocId doc);
  std::size_t memory_bytes() const {
    return parts_.capacity() * sizeof(Part) + windows_ * sizeof(Window);
  }

 private:
  struct Part {
    std::unique_ptr<Window> members;  // may be null if it has none, one or all
    DocId count = 0, only = 0;
  };
  Part& part_of(DocId number);
  Window& open(DocId number);
  void count(DocId number, std::int64_t more);

  std::vector<Part> parts_;
  std::size_t size_ = 0, windows_ = 0;
};

}  // namespace banyan::search
