// An index gives each of its keys a small number, and calls the key a *document*. A *window* is a
// range of 4,096 such numbers, and a query examines one window at a time. The class Window is a set
// of documents from one window. DocumentValues is an array with one value for each document.
//
// Threads   None.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <vector>

#include "base/touch.h"

namespace banyan::search {

using DocId = std::uint32_t;
inline constexpr DocId kNoDoc = ~DocId{0};
inline constexpr DocId kWindowSize = 4096;

// The members of a Window are offsets from its first document. Most windows of a query have few
// members, so the operations visit only the words that are not zero.
class Window {
 public:
  bool has(DocId offset) const { return (words_[offset / 64] & bit(offset)) != 0; }
  void add(DocId offset) {
    words_[offset / 64] |= bit(offset);
    used_ |= bit(offset / 64);
  }
  void prefetch(DocId offset) const { prefetch_line(&used_), prefetch_line(&words_[offset / 64]); }
  void remove(DocId offset) { keep(offset / 64, ~bit(offset)); }

  // These two functions return the first offset from `offset` on that is a member, or that is not
  // one. If there is none, they return kWindowSize.
  DocId next(DocId offset) const {
    if (offset >= kWindowSize) return kWindowSize;
    if (const std::uint64_t bits = words_[offset / 64] >> (offset % 64))
      return offset + lowest(bits);
    const std::uint64_t later = used_ & (~std::uint64_t{1} << (offset / 64));
    return later == 0 ? kWindowSize : lowest(later) * 64 + lowest(words_[lowest(later)]);
  }
  DocId next_absent(DocId offset) const {
    for (; offset < kWindowSize; offset = (offset | 63) + 1)
      if (const std::uint64_t bits = ~words_[offset / 64] >> (offset % 64))
        return offset + lowest(bits);
    return kWindowSize;
  }
  bool is_empty() const { return used_ == 0; }
  DocId count() const {
    DocId members = 0;
    for_each_bit(used_, [&](DocId word) { members += count_bits(words_[word]); });
    return members;
  }
  static const Window& full() {
    static constexpr Window kFull = [] {
      Window all;
      all.words_.fill(all.used_ = ~std::uint64_t{0});
      return all;
    }();
    return kFull;
  }
  // `visit` may remove the member that it is given.
  template <class Visit>
  void for_each(const Visit& visit) const {
    for_each_bit(used_, [&](DocId word) {
      for_each_bit(words_[word], [&](DocId place) { visit(word * 64 + place); });
    });
  }

  void add_all(const Window& other) {
    for_each_bit(other.used_, [&](DocId word) { words_[word] |= other.words_[word]; });
    used_ |= other.used_;
  }
  void remove_all(const Window& other) {
    for_each_bit(used_ & other.used_, [&](DocId word) { keep(word, ~other.words_[word]); });
  }
  void keep_only(const Window& other) {
    for_each_bit(used_, [&](DocId word) { keep(word, other.words_[word]); });
  }
  // Both bounds must be multiples of 64, and `first` must be the lower one.
  void keep_between(DocId first, DocId end) {
    std::fill(words_.begin(), words_.begin() + first / 64, 0);
    std::fill(words_.begin() + end / 64, words_.end(), 0);
    used_ &= (~std::uint64_t{0} << (first / 64)) & (~std::uint64_t{0} >> (64 - end / 64));
  }

 private:
  static_assert(kWindowSize == 64 * 64);

  static std::uint64_t bit(DocId number) { return std::uint64_t{1} << (number % 64); }
  // Without the instruction, which the oldest processors lack, std::popcount calls a function.
  static DocId count_bits(std::uint64_t bits) {
    bits -= bits >> 1 & 0x5555555555555555;
    bits = (bits & 0x3333333333333333) + (bits >> 2 & 0x3333333333333333);
    return static_cast<DocId>(((bits + (bits >> 4)) & 0x0f0f0f0f0f0f0f0f) * 0x0101010101010101 >>
                              56);
  }
  static DocId lowest(std::uint64_t bits) { return static_cast<DocId>(std::countr_zero(bits)); }
  template <class Visit>
  static void for_each_bit(std::uint64_t bits, const Visit& visit) {
    for (; bits != 0; bits &= bits - 1) visit(lowest(bits));
  }
  void keep(DocId word, std::uint64_t bits) {
    words_[word] &= bits;
    used_ &= ~(words_[word] == 0 ? bit(word) : 0);
  }

  std::uint64_t used_ = 0;  // has a bit for each word that is not zero
  std::array<std::uint64_t, 64> words_{};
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
  // The first step fetches the list of pages, and the second the value.
  void prefetch(DocId doc, int step) const {
    const DocId page = doc / kWindowSize;
    if (page >= pages_.size()) return;
    step == 0 ? prefetch_line(&pages_[page])
              : prefetch_line(pages_[page].data(), doc % kWindowSize * sizeof(T));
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
