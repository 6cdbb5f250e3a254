// Documents are numbered densely, and a query looks at one *window* of 4,096 numbers at a time.
// Window is a set of the documents in one window, and DocumentValues holds a value for each
// document.
//
// Threads   None.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <vector>

namespace banyan::search {

using DocId = std::uint32_t;
inline constexpr DocId kNoDoc = ~DocId{0};
inline constexpr DocId kWindowSize = 4096;

// Its members are offsets from the first document of the window.
class Window {
 public:
  bool has(DocId offset) const { return (words_[offset / 64] >> (offset % 64) & 1) != 0; }
  void add(DocId offset) { words_[offset / 64] |= std::uint64_t{1} << (offset % 64); }
  void remove(DocId offset) { words_[offset / 64] &= ~(std::uint64_t{1} << (offset % 64)); }

  // These return the first member, or the first other offset, from `offset` on. If there is none,
  // they return kWindowSize.
  DocId next(DocId offset) const { return find(offset, 0); }
  DocId next_absent(DocId offset) const { return find(offset, ~std::uint64_t{0}); }
  bool is_empty() const { return next(0) == kWindowSize; }
  // `visit` may remove the member that it is given.
  template <class Visit>
  void for_each(const Visit& visit) const {
    for (DocId word = 0; word < kWords; ++word)
      for (std::uint64_t bits = words_[word]; bits != 0; bits &= bits - 1)
        visit(word * 64 + static_cast<DocId>(std::countr_zero(bits)));
  }

  void add_all(const Window& other) {
    for (DocId i = 0; i < kWords; ++i) words_[i] |= other.words_[i];
  }
  void remove_all(const Window& other) {
    for (DocId i = 0; i < kWords; ++i) words_[i] &= ~other.words_[i];
  }
  void keep_only(const Window& other) {
    for (DocId i = 0; i < kWords; ++i) words_[i] &= other.words_[i];
  }
  // Both bounds must be multiples of 64.
  void keep_between(DocId first, DocId end) {
    std::fill(words_.begin(), words_.begin() + first / 64, 0);
    std::fill(words_.begin() + end / 64, words_.end(), 0);
  }

 private:
  static constexpr DocId kWords = kWindowSize / 64;

  DocId find(DocId offset, std::uint64_t flip) const {
    for (; offset < kWindowSize; offset = (offset | 63) + 1)
      if (const std::uint64_t bits = (words_[offset / 64] ^ flip) >> (offset % 64))
        return offset + static_cast<DocId>(std::countr_zero(bits));
    return kWindowSize;
  }

  std::array<std::uint64_t, kWords> words_{};
};

// Each window has a page of its own, so that growing never moves many values at once.
template <class T>
class DocumentValues {
 public:
  explicit DocumentValues(T absent) : absent_(absent) {}

  T get(DocId doc) const {
    const DocId page = doc / kWindowSize, offset = doc % kWindowSize;
    return page < pages_.size() && offset < pages_[page].size() ? pages_[page][offset] : absent_;
  }
  void set(DocId doc, T value) {
    const DocId page = doc / kWindowSize, offset = doc % kWindowSize;
    if (page >= pages_.size() || offset >= pages_[page].size()) {
      if (value == absent_) return;
      pages_.resize(std::max<std::size_t>(pages_.size(), page + 1));
      pages_[page].resize(std::bit_ceil(offset + 1), absent_);
    }
    pages_[page][offset] = value;
  }
  // Frees the page of a window that has no documents.
  void clear_window(DocId number) {
    if (number < pages_.size()) pages_[number] = std::vector<T>();
  }
  bool is_unused() const { return pages_.empty(); }
  std::size_t memory_bytes() const {
    std::size_t values = 0;
    for (const std::vector<T>& page : pages_) values += page.capacity();
    return values * sizeof(T);
  }

 private:
  T absent_;
  std::vector<std::vector<T>> pages_;
};

}  // namespace banyan::search
