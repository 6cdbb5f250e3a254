#include "data/arrays/array.h"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <span>
#include <utility>

#include "base/check.h"

namespace banyan::arrays {

using encodings::allocation_class;

namespace {

// A node of this level covers one slice.
constexpr unsigned kSliceLevel = 1;
static_assert(kSliceSize == std::size_t{1} << (Node::kDigitBits * (kSliceLevel + 1)));

Node leaf_of(Index index, Cell cell) {
  Node leaf;
  leaf.head = index & ~Index{Node::kDigitMax};
  leaf.present = std::uint64_t{1} << leaf.digit_of(index);
  leaf.only = cell;
  return leaf;
}

void* reallocate(void* block, std::size_t bytes) {
  void* const moved = std::realloc(block, allocation_class(bytes));
  CHECK(moved != nullptr);
  return moved;
}

void* copy_of_block(const Node& node) {
  const std::size_t bytes = node.count() * node.slot_size();
  return std::memcpy(reallocate(nullptr, bytes), node.block, bytes);
}

// Gives a node that has been copied its own blocks.
void duplicate_below(Node& node) {
  node.head &= ~Node::kShared;
  if (node.has_block()) node.block = copy_of_block(node);
  if (node.is_leaf()) {
    for (Cell& cell : std::span(node.cells(), node.count())) cell = cell.duplicate();
  } else {
    for (Node& child : std::span(node.children(), node.count())) duplicate_below(child);
  }
}

// Offers the blocks of the leaves from this index on, and of the nodes that begin among them.
// Returns the index at which the budget was spent, or 0 if it has sufficed.
Index offer_below(Node& node, Index from, BlockMover& mover, std::ptrdiff_t& budget) {
  if (node.last() < from) return 0;
  if (node.first() >= from) {
    if (budget-- <= 0 && node.first() != from) return node.first();
    if (node.has_block()) mover.offer(node.block);
  }
  if (node.is_leaf()) {
    for (Cell& cell : std::span(node.cells(), node.count()))
      if (cell.kind() == Cell::Kind::long_text) --budget, cell.offer(mover);
    return 0;
  }
  for (Node& child : std::span(node.children(), node.count()))
    if (const Index next = offer_below(child, from, mover, budget)) return next;
  return 0;
}

}  // namespace

// Changes the tree, and keeps the counters of the array right.
class Array::Editor {
 public:
  explicit Editor(Array& array) : array_(array) {}

  bool set(Index index, Cell cell) {
    if (cell.kind() == Cell::Kind::long_text) array_.bytes_ += allocation_class(cell.block_size());
    Node* node = &array_.root_;
    while (node->present != 0 && node->covers(index)) {
      if (node->is_shared()) unshare(*node);
      const unsigned digit = node->digit_of(index);
      if (!node->has(digit)) break;
      const std::size_t rank = node->rank_of(digit);
      if (node->is_leaf()) {
        release(std::exchange(node->cells()[rank], cell), false);
        return false;
      }
      node = &node->children()[rank];
    }
    add(*node, index, cell);
    ++array_.size_;
    return true;
  }

  // `is_in_slice` says that the parent covers only one slice. The node may be left empty.
  void remove(Node& node, Index low, Index high, bool is_in_slice) {
    if (node.last() < low || node.first() > high) return;
    const std::uint64_t touched = node.present_in(low, high);
    if (touched == 0) return;
    if (node.is_leaf() ? touched == node.present : low <= node.first() && node.last() <= high) {
      release_all(node, false, is_in_slice);
      node = Node();
      return;
    }
    if (node.is_shared()) unshare(node);
    if (node.is_leaf()) return remove_cells(node, touched);
    const bool was_slice = node.level() == kSliceLevel;
    remove_from_children(node, low, high, touched);
    if (was_slice && node.present == 0) --array_.slices_;
  }

 private:
  // The node is where the search for a new index has ended.
  void add(Node& node, Index index, Cell cell) {
    if (node.present == 0) {
      node = leaf_of(index, cell);
      ++array_.slices_;
      return;
    }
    if (!node.covers(index)) {
      fork(node, leaf_of(index, cell));
    } else if (node.is_leaf()) {
      insert(node, node.digit_of(index), cell);
    } else {
      insert(node, node.digit_of(index), leaf_of(index, cell));
    }
    if (node.level() > kSliceLevel) ++array_.slices_;
  }

  // Replaces the node by a parent of itself and the leaf.
  void fork(Node& node, const Node& leaf) {
    const auto highest_bit = static_cast<unsigned>(std::bit_width(node.first() ^ leaf.first()) - 1);
    Node parent;
    parent.head = highest_bit / Node::kDigitBits;
    parent.head |= leaf.first() & ~parent.last();
    for (const Index first : {node.first(), leaf.first()})
      parent.present |= std::uint64_t{1} << parent.digit_of(first);
    parent.block = resize(nullptr, 0, 2 * sizeof(Node));
    const bool is_leaf_first = leaf.first() < node.first();
    parent.children()[0] = is_leaf_first ? leaf : node;
    parent.children()[1] = is_leaf_first ? node : leaf;
    node = parent;
  }

  template <class Slot>
  void insert(Node& node, unsigned digit, const Slot& slot) {
    const std::size_t count = node.count(), rank = node.rank_of(digit);
    if (node.has_block()) {
      node.block = resize(node.block, count * sizeof slot, (count + 1) * sizeof slot);
    } else {
      const Cell only = node.only;
      node.block = resize(nullptr, 0, 2 * sizeof only);
      *static_cast<Cell*>(node.block) = only;
    }
    Slot* const slots = static_cast<Slot*>(node.block);
    std::copy_backward(slots + rank, slots + count, slots + count + 1);
    slots[rank] = slot;
    node.present |= std::uint64_t{1} << digit;
  }

  // The removed cells are neighbours in the block, and at least one other remains.
  void remove_cells(Node& leaf, std::uint64_t removed) {
    Cell* const cells = leaf.cells();
    const std::size_t count = leaf.count();
    Cell* const from = cells + leaf.rank_of(static_cast<unsigned>(std::countr_zero(removed)));
    Cell* const to = from + std::popcount(removed);
    for (const Cell cell : std::span(from, to)) release(cell, false);
    array_.size_ -= static_cast<std::size_t>(to - from);
    std::copy(to, cells + count, from);
    leaf.present ^= removed;
    if (leaf.has_block()) {
      leaf.block = resize(cells, count * sizeof(Cell), leaf.count() * sizeof(Cell));
    } else {
      leaf.only = cells[0];
      release(cells, count * sizeof(Cell), false);
    }
  }

  void remove_from_children(Node& node, Index low, Index high, std::uint64_t touched) {
    Node* const children = node.children();
    const std::size_t count = node.count();
    Node* kept = children + node.rank_of(static_cast<unsigned>(std::countr_zero(touched)));
    Node* child = kept;
    for (; touched != 0; touched &= touched - 1, ++child) {
      remove(*child, low, high, node.level() == kSliceLevel);
      if (child->present != 0) {
        *kept++ = *child;
      } else {
        node.present ^= std::uint64_t{1} << std::countr_zero(touched);
      }
    }
    if (kept == child) return;
    std::copy(child, children + count, kept);
    if (node.has_block()) {
      node.block = resize(children, count * sizeof(Node), node.count() * sizeof(Node));
    } else {
      node = node.present != 0 ? children[0] : Node();
      release(children, count * sizeof(Node), false);
    }
  }

  // A mark that an earlier loan has left means nothing.
  void unshare(Node& node) {
    node.head &= ~Node::kShared;
    encodings::Loan* const loan = array_.loan();
    if (loan == nullptr) return;
    if (node.has_block())
      loan->keep(std::exchange(node.block, copy_of_block(node)), node.count() * node.slot_size());
    if (node.is_leaf()) {
      for (Cell& cell : std::span(node.cells(), node.count()))
        if (cell.kind() == Cell::Kind::long_text) cell.mark_shared();
    } else {
      for (Node& child : std::span(node.children(), node.count())) child.head |= Node::kShared;
    }
  }

  void* resize(void* block, std::size_t before, std::size_t after) {
    const std::size_t taken = block == nullptr ? 0 : allocation_class(before);
    if (taken == allocation_class(after)) return block;
    array_.bytes_ += allocation_class(after) - taken;
    return reallocate(block, after);
  }

  void release(void* block, std::size_t bytes, bool is_shared) {
    array_.bytes_ -= allocation_class(bytes);
    encodings::Loan* const loan = is_shared ? array_.loan() : nullptr;
    loan != nullptr ? loan->keep(block, bytes) : std::free(block);
  }

  void release(Cell cell, bool is_shared) {
    if (cell.kind() == Cell::Kind::long_text)
      release(cell.block(), cell.block_size(), is_shared || cell.is_shared());
  }

  // Writes to no block, because a reader may have them.
  void release_all(const Node& node, bool is_shared, bool is_in_slice) {
    is_shared = is_shared || node.is_shared();
    const std::size_t count = node.count();
    if (node.is_leaf()) {
      for (const Cell cell : std::span(node.cells(), count)) release(cell, is_shared);
      array_.size_ -= count;
    } else {
      for (const Node& child : std::span(node.children(), count))
        release_all(child, is_shared, node.level() == kSliceLevel);
    }
    if (node.has_block()) release(node.block, count * node.slot_size(), is_shared);
    if (node.level() <= kSliceLevel && !is_in_slice) --array_.slices_;
  }

  Array& array_;
};

Array::~Array() {
  if (!is_reader_) remove(0, UINT64_MAX);
}

void Array::swap(Array& other) noexcept {
  std::swap(root_, other.root_);
  std::swap(size_, other.size_);
  std::swap(slices_, other.slices_);
  std::swap(cursor_, other.cursor_);
  std::swap(bytes_, other.bytes_);
  std::swap(loan_, other.loan_);
  std::swap(is_reader_, other.is_reader_);
}

std::uint64_t Array::length() const {
  const Node* node = &root_;
  while (!node->is_leaf()) node = &node->children()[node->count() - 1];
  return node->first() + static_cast<unsigned>(std::bit_width(node->present));
}

const Cell* Array::find(Index index) const {
  for (const Node* node = &root_; node->covers(index);) {
    const unsigned digit = node->digit_of(index);
    if (!node->has(digit)) break;
    if (node->is_leaf()) return &node->cells()[node->rank_of(digit)];
    node = &node->children()[node->rank_of(digit)];
  }
  return nullptr;
}

bool Array::set(Index index, Cell cell) {
  DCHECK(index <= kIndexMax && !is_reader_);
  return Editor(*this).set(index, cell);
}

std::uint64_t Array::remove(Index low, Index high) {
  DCHECK(low <= high && !is_reader_);
  const std::uint64_t before = size_;
  Editor(*this).remove(root_, low, high, false);
  return before - size_;
}

void Array::fit_ring(std::uint64_t ring_size) {
  const std::uint64_t span = length();
  const bool has_wrapped = cursor_ != 0 && cursor_ < span;
  if (ring_size == span || (ring_size > span && !has_wrapped)) return;
  const auto before = [span](Index index) { return (index == 0 ? span : index) - 1; };
  const Index newest = cursor_ == 0 ? span - 1 : (cursor_ - 1) % span;
  const std::uint64_t room = std::min(ring_size, span);
  Array ring;
  for (Index at = newest; ring.cursor_ < room && find(at) != nullptr; at = before(at))
    ++ring.cursor_;
  for (Index at = newest, to = ring.cursor_; to-- > 0; at = before(at))
    ring.set(to, find(at)->duplicate());
  remove(0, kIndexMax);
  ring.loan_ = std::move(loan_);
  swap(ring);
}

Array Array::copy() const {
  Array other;
  other.root_ = root_;
  duplicate_below(other.root_);
  other.size_ = size_;
  other.slices_ = slices_;
  other.cursor_ = cursor_;
  other.bytes_ = bytes_;
  return other;
}

std::uint64_t Array::defragment(BlockMover& mover, std::uint64_t cursor) {
  std::ptrdiff_t budget = 64;  // blocks
  return offer_below(root_, cursor, mover, budget);
}

std::shared_ptr<encodings::Loan> Array::share_with(Array& reader) {
  CHECK(reader.size_ == 0);
  reader.is_reader_ = true;
  reader.root_ = root_;
  reader.size_ = size_;
  reader.slices_ = slices_;
  reader.cursor_ = cursor_;
  reader.bytes_ = bytes_;
  root_.head |= Node::kShared;
  encodings::Loan::begin(loan_);
  return loan_;
}

}  // namespace banyan::arrays
