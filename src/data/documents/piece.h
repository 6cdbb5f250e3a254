// Piece: one allocation of a large value.
//
// How it works A large array is a *rope*: a B-tree whose leaves hold encoded items, and whose
//              branches count the items below each link. A large object is a rope of its members
//              and an index of their names (name_index.h). A large string is one piece.
// Invariants   A piece with more than one holder does not change; the holder that wants to change
//              it makes a copy first. A snapshot therefore keeps a document by holding its top
//              piece. The weight of a piece includes everything below it.
// Threads      Any thread may read or release a piece that it holds.
#pragma once

#include <atomic>
#include <span>

#include "base/bytes.h"

namespace banyan::documents {

// A difference of two weights may wrap around, and is right again when it is added.
struct Weight {
  std::size_t count = 0;   // of the items of one container
  std::size_t text = 0;    // of these items, each with one separator
  std::size_t memory = 0;  // of the pieces

  Weight& operator+=(const Weight& other) {
    return *this = {count + other.count, text + other.text, memory + other.memory};
  }
  Weight operator-(const Weight& other) const {
    return {count - other.count, text - other.text, memory - other.memory};
  }
};

struct Piece;

struct Link {
  Piece* piece;
  std::size_t count;  // that of the piece, so that a search need not visit it
};

enum class PieceKind : std::uint8_t {
  spelling,  // of a string
  hashes,    // a leaf of an index
  elements,  // the leaves of ropes
  members,
  branch,  // links to the pieces of a rope
  fan,     // links to the pieces of an index
  object,  // the links to a rope and to an index, and then the secret of that index
};

struct Piece {
  std::uint32_t holders;
  PieceKind kind;
  std::size_t size;  // of the content, which follows
  Weight weight;

  char* data() { return reinterpret_cast<char*>(this + 1); }
  const char* data() const { return reinterpret_cast<const char*>(this + 1); }
  Bytes content() const { return {data(), size}; }

  bool has_items() const { return kind == PieceKind::elements || kind == PieceKind::members; }
  std::span<Link> links() {
    const std::size_t count = kind == PieceKind::object ? 2 : size / sizeof(Link);
    return {reinterpret_cast<Link*>(this + 1), kind >= PieceKind::branch ? count : 0};
  }
  Piece*& rope() { return links()[0].piece; }
  Piece*& index() { return links()[1].piece; }
  // Returns the link that leads to an item, and makes `position` relative to that link.
  Link& link_to(std::size_t& position) {
    Link* link = links().data();
    for (const Link* last = &links().back(); link != last && position >= link->count; ++link)
      position -= link->count;
    return *link;
  }

  void hold() { std::atomic_ref(holders).fetch_add(1, std::memory_order_relaxed); }
  // Returns true if the caller was the last holder.
  bool let_go() { return std::atomic_ref(holders).fetch_sub(1, std::memory_order_acq_rel) == 1; }
  bool is_shared() { return std::atomic_ref(holders).load(std::memory_order_acquire) > 1; }
};

}  // namespace banyan::documents
