// Array: texts at the indices from 0 to kIndexMax, and a cursor at which ARINSERT and ARRING write.
//
// Vocabulary   A *slice* is an aligned range of kSliceSize indices. Only ARINFO speaks of them.
// How it works The elements are in a radix tree (node.h), so time and memory depend on the number
//              of elements, and not on their indices.
//              A reader for a snapshot gets the root, which the array then marks as shared. Before
//              the array changes a marked node, it copies the node's block, marks the slots of the
//              copy, and leaves the old block to the loan.
// Threads      None. A reader may be used and destroyed on another thread.
#pragma once

#include "data/arrays/node.h"
#include "data/encodings/figures.h"
#include "data/encodings/loan.h"

namespace banyan::json {
class Writer;
}

namespace banyan::arrays {

inline constexpr Index kIndexMax = UINT64_MAX - 1;
inline constexpr std::size_t kSliceSize = 4096;

class Array {
 public:
  Array() = default;
  Array(Array&& other) noexcept { swap(other); }
  Array& operator=(Array&& other) noexcept {
    swap(other);
    return *this;
  }
  ~Array();

  std::uint64_t size() const { return size_; }
  // Returns the highest index plus one, or 0 if there is no element.
  std::uint64_t length() const;
  std::uint64_t slice_count() const { return slices_; }
  // The result is valid until the next change.
  const Cell* find(Index index) const;
  const Node& root() const { return root_; }  // for walk.h

  // Takes the cell's block, and returns true if the index had no element.
  bool set(Index index, Cell cell);
  // Removes the elements from `low` to `high`, both included, and returns their number.
  std::uint64_t remove(Index low, Index high);

  // The index after the last insertion. It is above kIndexMax if no index is left.
  std::uint64_t cursor() const { return cursor_; }
  void seek(std::uint64_t cursor) { cursor_ = cursor; }
  // Prepares the array for insertions into a ring of this size. If the array is longer, or is
  // shorter and has wrapped around, the newest elements move to the front, in their order. All
  // others are removed, including those that are older than a gap.
  void fit_ring(std::uint64_t ring_size);

  Array copy() const;
  std::size_t memory_bytes() const { return sizeof(Array) + bytes_; }
  std::size_t page_count() const { return 1 + size_ / 8; }
  std::shared_ptr<encodings::Loan> share_with(Array& reader);
  encodings::Loan* loan() const { return encodings::Loan::is_on(loan_) ? loan_.get() : nullptr; }
  std::uint64_t defragment(BlockMover& mover, std::uint64_t cursor);
  void write_json(json::Writer& out) const;

 private:
  class Editor;
  void swap(Array& other) noexcept;

  Node root_;
  std::uint64_t size_ = 0, slices_ = 0, cursor_ = 0;
  std::size_t bytes_ = 0;
  std::shared_ptr<encodings::Loan> loan_;
  bool is_reader_ = false;  // it owns no block
};

// The form of Redis: the number of elements; 0, or 1 and the index before the cursor; and then an
// index, a kind and a value for each element.
void save(encodings::FigureWriter& out, const Array& array);
encodings::LoaderOf<Array> array_loader(std::uint64_t version);

}  // namespace banyan::arrays
