// The B-tree that holds the items of a large container (piece.h).
//
// Invariants   All leaves have the same depth, and only a top piece can be empty. A change takes
//              logarithmic time, plus that for the items that it inserts.
// Threads      None.
#pragma once

#include "data/documents/piece_memory.h"

namespace banyan::documents {

// The rope takes over the caller's holds on large values among the items.
Piece* make_rope(PieceKind leaf, Bytes items);

// Splits, joins or removes the piece below `link`, if its size demands that.
void rebalance(Piece*& branch, Link& link, Leftovers& leftovers);
// The same for the top piece, which changes the height of the rope.
void rebalance_top(Piece*& rope, Leftovers& leftovers);

// Calls change(leaf, position in the leaf), which must keep the weight of the leaf right. The
// position may be the end of the rope. Call rebalance_top() afterwards.
template <class Change>
void change_leaf(Piece*& piece, std::size_t position, Leftovers& leftovers, const Change& change) {
  leftovers.own(piece);
  if (piece->has_items()) return change(piece, position);
  Link& link = piece->link_to(position);
  const Weight before = link.piece->weight;
  change_leaf(link.piece, position, leftovers, change);
  piece->weight += link.piece->weight - before;
  rebalance(piece, link, leftovers);
}

// The rope takes over the caller's holds on large values among the items.
void insert_items(Piece*& rope, std::size_t position, Bytes items, Leftovers& leftovers);
void erase_items(Piece*& rope, std::size_t position, std::size_t count, Leftovers& leftovers);
// Removes the last item, and passes its holds to the caller.
std::string take_last_item(Piece*& rope, Leftovers& leftovers);

}  // namespace banyan::documents
