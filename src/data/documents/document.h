// Document: the owner of a JSON value. It is one allocation, which holds a flat value or the
// pointer to a large one. editor.h changes documents, parser.h reads them and text.h writes them.
//
// Vocabulary   A *location* is the way from the root to one value: a sequence of encoded names and
//              integers, which are its *steps*. The root has the empty location.
// Invariants   The text of a document is all of its state, so a copy that has passed through a file
//              behaves in the same way. It also takes about the same memory, because no piece is
//              part of two stored documents, or twice part of one. Only snapshots and the running
//              command share pieces with a stored document.
// Threads      None. Copies may be used by different threads.
#pragma once

#include <compare>

#include "data/documents/piece_memory.h"

namespace banyan::documents {

// The levels of containers that clients may create. Data from another server may have one more,
// because Valkey allows that.
inline constexpr std::size_t kDepthMax = 127, kStoredDepthMax = 128;
// Clients cannot make the text of a document longer. The parser reads up to 4 GiB, as in 0.4.0.
inline constexpr std::size_t kTextBytesMax = std::size_t{2} << 30;

class Document {
 public:
  Document() = default;  // has no value
  // Copies the value. That takes constant time for a large one, whose pieces are shared.
  explicit Document(Value value);
  Document(Document&& other) noexcept : block_(other.take_block()) {}
  Document& operator=(Document&& other) noexcept {
    std::swap(block_, other.block_);
    return *this;
  }
  ~Document() {
    if (block_ != nullptr) destroy();
  }
  // Copies the value with all its pieces.
  static Document duplicate_of(Value value);
  static Document of_spelling(Bytes spelling);
  // Takes over the caller's hold on the piece.
  static Document holding(const Scalar& large);

  Value root() const { return Value(block_); }

  // These let the keyspace store the block itself.
  [[nodiscard]] char* take_block() { return std::exchange(block_, nullptr); }
  static Document adopt(char* block) {
    Document document;
    document.block_ = block;
    return document;
  }

  // See base/block_mover.h.
  std::uint64_t defragment(BlockMover& mover, std::uint64_t cursor);

 private:
  void destroy();

  char* block_ = nullptr;
};

// What the value would take from the allocator as a document of its own.
std::size_t memory_of(Value value);
// The levels of containers in the value; 0 for a scalar.
std::size_t depth_of(Value value);
// Compares two numbers by their exact values, also an integer with a real.
std::partial_ordering compare_numbers(Value a, Value b);
// The order of members does not matter. `is_strict` says that an integer never equals a real.
bool are_equal(Value a, Value b, bool is_strict);

using Location = std::string;

inline void append_step(Location& location, const Item& item) {
  location += item.name ? item.name.bytes() : Scalar::natural(item.position).value().bytes();
}
inline Value take_step(Bytes& location) {
  const Value step(location.data());
  location.remove_prefix(step.size());
  return step;
}
// Removes the last step from a location other than the root, and returns it.
Value take_last_step(Bytes& location);
std::size_t step_count(Bytes location);
// The results refer to nothing if the step or the location does not exist.
Item follow_step(Value from, Value step);
Value value_at(Value root, Bytes location);

}  // namespace banyan::documents
