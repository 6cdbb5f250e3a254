// Creates, copies, resizes and frees pieces.
//
// Threads   See piece.h.
// Failure   A failed allocation ends the process.
#pragma once

#include <vector>

#include "base/block_mover.h"
#include "data/documents/value.h"

namespace banyan::documents {

// Replaces `erased` bytes at `at` by `inserted`, which must lie in another block.
struct Patch {
  const char* at = nullptr;
  std::size_t erased = 0;
  Bytes inserted = {};
};

char* allocate_block(std::size_t size);
// Returns the block, which may have moved.
[[nodiscard]] char* patch_block(char* block, std::size_t size, const Patch& patch);

template <class T>
Bytes bytes_of(const T* items, std::size_t count) {
  return {reinterpret_cast<const char*>(items), count * sizeof(T)};
}

template <class Visit>
void for_each_large(Bytes values, const Visit& visit) {
  for (const char* at = values.data(); at != values.data() + values.size(); at = Value(at).end())
    if (Value(at).is_large()) visit(Value(at));
}
inline void hold_all(Bytes values) {
  for_each_large(values, [](Value large) { large.piece()->hold(); });
}
// Makes each large one among the values point to a copy that shares no piece with the original. The
// caller holds the copies.
void duplicate_all(std::span<char> values);
Weight weigh_items(Bytes items, bool has_names);

// The new piece takes over the caller's holds on the pieces to which the content points.
Piece* make_piece(PieceKind kind, Bytes content);
// Of the weight, this adjusts only the piece's own memory.
void patch_piece(Piece*& piece, const Patch& patch);
void reweigh(Piece& piece);
void release(Piece* piece);

// Offers the pieces that lie between two offsets into the memory of `piece`, unless they are
// shared.
void offer_pieces(Piece*& piece, BlockMover& mover, std::size_t from, std::size_t to);

// Leftovers: what changes of a document have left behind.
class Leftovers {
 public:
  Leftovers() = default;
  Leftovers(const Leftovers&) = delete;
  Leftovers& operator=(const Leftovers&) = delete;
  ~Leftovers();

  // Replaces a shared piece by a copy, which may then be changed.
  void own(Piece*& piece) {
    if (piece->is_shared()) [[unlikely]]
      copy(piece);
  }
  // Takes over a hold that the document no longer needs.
  void drop(Piece* piece);

  // The memory that the document has left to other holders, such as a snapshot.
  std::size_t shared_bytes() const { return shared_bytes_; }
  // Returns a piece that holds what was dropped, or null. It is good only for being released, which
  // may take long.
  [[nodiscard]] Piece* take_dropped();

 private:
  void copy(Piece*& piece);

  std::vector<Link> dropped_;
  std::size_t shared_bytes_ = 0;
};

}  // namespace banyan::documents
