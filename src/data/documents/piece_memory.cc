#include "data/documents/piece_memory.h"

#include "data/encodings/allocation_class.h"

namespace banyan::documents {

namespace {

using encodings::allocation_class;

std::size_t own_memory(const Piece& piece) { return allocation_class(sizeof piece + piece.size); }

// Calls `visit` with each pointer to another piece. It may change the pointer.
template <class Visit>
void for_each_child(Piece& piece, const Visit& visit) {
  for (Link& link : piece.links()) visit(link.piece);
  if (!piece.has_items() || piece.weight.memory == own_memory(piece)) return;
  for_each_large(piece.content(), [&](Value large) {
    Piece* child = large.piece();
    visit(child);
    if (child != large.piece()) store_to(const_cast<char*>(large.data()) + 1, child);
  });
}

Piece* allocate_piece(PieceKind kind, Bytes content) {
  auto* const piece =
      new (allocate_block(sizeof(Piece) + content.size())) Piece{1, kind, content.size(), {}};
  std::ranges::copy(content, piece->data());
  return piece;
}

Piece* duplicate(const Piece& piece) {
  Piece* const fresh = allocate_piece(piece.kind, piece.content());
  fresh->weight = piece.weight;
  for_each_child(*fresh, [](Piece*& child) { child = duplicate(*child); });
  return fresh;
}

}  // namespace

char* allocate_block(std::size_t size) {
  void* const block = std::malloc(allocation_class(size));
  require_memory(block, size);
  return static_cast<char*>(block);
}

char* patch_block(char* block, std::size_t size, const Patch& patch) {
  const auto before = static_cast<std::size_t>(patch.at - block);
  char* to = block;
  if (patch.inserted.size() != patch.erased) {
    const std::size_t new_size = size - patch.erased + patch.inserted.size();
    if (allocation_class(new_size) != allocation_class(size)) {
      to = allocate_block(new_size);
      std::memcpy(to, block, before);
    }
    std::memmove(to + before + patch.inserted.size(), patch.at + patch.erased,
                 size - before - patch.erased);
    if (to != block) std::free(block);
  }
  std::ranges::copy(patch.inserted, to + before);
  return to;
}

void duplicate_all(std::span<char> values) {
  for_each_large({values.data(), values.size()}, [&](Value large) {
    store_to(values.data() + (large.data() - values.data()) + 1, duplicate(*large.piece()));
  });
}

Weight weigh_items(Bytes items, bool has_names) {
  Weight sum;
  for (const char* at = items.data(); at != items.data() + items.size(); at = Value(at).end()) {
    sum += Value(at).weight();
    ++sum.count;
  }
  if (has_names) sum.count /= 2;
  return sum;
}

Piece* make_piece(PieceKind kind, Bytes content) {
  Piece* const piece = allocate_piece(kind, content);
  reweigh(*piece);
  return piece;
}

void patch_piece(Piece*& piece, const Patch& patch) {
  piece->weight.memory -= own_memory(*piece);
  piece = reinterpret_cast<Piece*>(
      patch_block(reinterpret_cast<char*>(piece), sizeof(Piece) + piece->size, patch));
  piece->size += patch.inserted.size() - patch.erased;
  piece->weight.memory += own_memory(*piece);
}

void reweigh(Piece& piece) {
  piece.weight = {.memory = own_memory(piece)};
  if (piece.has_items())
    piece.weight += weigh_items(piece.content(), piece.kind == PieceKind::members);
  for (Link& link : piece.links()) {
    link.count = link.piece->weight.count;
    piece.weight += link.piece->weight;
  }
}

void release(Piece* piece) {
  if (!piece->let_go()) return;
  for_each_child(*piece, release);
  std::free(piece);
}

void offer_pieces(Piece*& piece, BlockMover& mover, std::size_t from, std::size_t to) {
  if (piece->is_shared()) return;
  if (from == 0) mover.offer(piece);
  std::size_t at = own_memory(*piece);
  for_each_child(*piece, [&](Piece*& child) {
    const std::size_t begin = std::exchange(at, at + child->weight.memory);
    if (begin < to && at > from)
      offer_pieces(child, mover, from - std::min(from, begin), to - begin);
  });
}

Leftovers::~Leftovers() {
  for (const Link& link : dropped_) release(link.piece);
}

void Leftovers::copy(Piece*& piece) {
  Piece* const fresh = allocate_piece(piece->kind, piece->content());
  fresh->weight = piece->weight;
  for_each_child(*fresh, [](Piece* child) { child->hold(); });
  shared_bytes_ += own_memory(*piece);
  release(std::exchange(piece, fresh));
}

void Leftovers::drop(Piece* piece) {
  if (piece->is_shared()) shared_bytes_ += piece->weight.memory;
  dropped_.push_back({piece, 0});
}

Piece* Leftovers::take_dropped() {
  if (dropped_.empty()) return nullptr;
  Piece* const all = make_piece(PieceKind::branch, bytes_of(dropped_.data(), dropped_.size()));
  dropped_.clear();
  return all;
}

}  // namespace banyan::documents
