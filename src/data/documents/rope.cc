#include "data/documents/rope.h"

namespace banyan::documents {

namespace {

// With its header, a full piece just fits a size of the allocator.
constexpr std::size_t kLeafBytesMax = 1024 - sizeof(Piece), kBranchBytesMax = 512 - sizeof(Piece);

std::size_t bytes_max(PieceKind kind) {
  return kind == PieceKind::branch ? kBranchBytesMax : kLeafBytesMax;
}

bool is_overfull(const Piece& piece) {
  return piece.size > bytes_max(piece.kind) && piece.weight.count > 1;
}

// Divides the content among as many pieces as it needs. The last two get about the same size.
std::vector<Link> divide(PieceKind kind, Bytes content) {
  const auto next = [&](std::size_t at) {
    if (kind == PieceKind::branch) return at + sizeof(Link);
    return at + Item::at(content.data() + at, kind == PieceKind::members).bytes().size();
  };
  std::vector<Link> links;
  const std::size_t most = bytes_max(kind);
  while (!content.empty()) {
    const std::size_t wanted = content.size() <= most ? most : std::min(most, content.size() / 2);
    std::size_t size = next(0);
    while (size < content.size() && next(size) <= wanted) size = next(size);
    links.push_back({make_piece(kind, content.substr(0, size)), 0});
    content.remove_prefix(size);
  }
  return links;
}

void replace_links(Piece*& branch, const Link* first, std::size_t count,
                   const std::vector<Link>& by) {
  const Bytes old = bytes_of(first, count);
  patch_piece(branch, {old.data(), old.size(), bytes_of(by.data(), by.size())});
  reweigh(*branch);
}

// Returns the items at a position of the leaf.
Bytes run_in(const Piece& leaf, std::size_t position, std::size_t count) {
  const bool has_names = leaf.kind == PieceKind::members;
  if (position == leaf.weight.count) return leaf.content().substr(leaf.size);
  const char* const begin = skip_items(leaf.data(), position, has_names);
  return {begin, skip_items(begin, count, has_names)};
}

void replace_run(Piece*& leaf, Bytes run, Bytes by) {
  const bool has_names = leaf->kind == PieceKind::members;
  leaf->weight += weigh_items(by, has_names) - weigh_items(run, has_names);
  patch_piece(leaf, {run.data(), run.size(), by});
}

// Erases one whole subtree, or items of one leaf, and returns the number of items.
std::size_t erase_some(Piece*& piece, std::size_t position, std::size_t most,
                       Leftovers& leftovers) {
  leftovers.own(piece);
  if (piece->has_items()) {
    const std::size_t count = std::min(most, piece->weight.count - position);
    const Bytes run = run_in(*piece, position, count);
    for_each_large(run, [&](Value large) { leftovers.drop(large.piece()); });
    replace_run(piece, run, {});
    return count;
  }
  Link& link = piece->link_to(position);
  const Weight before = link.piece->weight;
  if (position == 0 && before.count <= most) {
    leftovers.drop(link.piece);
    replace_links(piece, &link, 1, {});
    return before.count;
  }
  const std::size_t count = erase_some(link.piece, position, most, leftovers);
  piece->weight += link.piece->weight - before;
  rebalance(piece, link, leftovers);
  return count;
}

}  // namespace

Piece* make_rope(PieceKind leaf, Bytes items) {
  if (items.empty()) return make_piece(leaf, items);
  std::vector<Link> links = divide(leaf, items);
  while (links.size() > 1) links = divide(PieceKind::branch, bytes_of(links.data(), links.size()));
  return links[0].piece;
}

void rebalance(Piece*& branch, Link& link, Leftovers& leftovers) {
  Piece* const child = link.piece;
  const PieceKind kind = child->kind;
  link.count = child->weight.count;
  if (child->size == 0 || is_overfull(*child)) {
    replace_links(branch, &link, 1, divide(kind, child->content()));
    return std::free(child);
  }
  if (child->size >= bytes_max(kind) / 4 || branch->links().size() == 1) return;
  Link* const pair = &link == &branch->links().back() ? &link - 1 : &link;
  if (pair[0].piece->size + pair[1].piece->size > bytes_max(kind)) return;
  std::string joined;
  for (Link& each : std::span(pair, 2)) {
    leftovers.own(each.piece);
    joined += each.piece->content();
    std::free(each.piece);
  }
  replace_links(branch, pair, 2, divide(kind, joined));
}

void rebalance_top(Piece*& rope, Leftovers& leftovers) {
  if (is_overfull(*rope)) std::free(std::exchange(rope, make_rope(rope->kind, rope->content())));
  while (rope->links().size() == 1) {
    leftovers.own(rope);
    std::free(std::exchange(rope, rope->links()[0].piece));
  }
}

void insert_items(Piece*& rope, std::size_t position, Bytes items, Leftovers& leftovers) {
  if (items.empty()) return;
  change_leaf(rope, position, leftovers, [&](Piece*& leaf, std::size_t at) {
    replace_run(leaf, run_in(*leaf, at, 0), items);
  });
  rebalance_top(rope, leftovers);
}

void erase_items(Piece*& rope, std::size_t position, std::size_t count, Leftovers& leftovers) {
  while (count > 0) {
    count -= erase_some(rope, position, count, leftovers);
    rebalance_top(rope, leftovers);
  }
}

std::string take_last_item(Piece*& rope, Leftovers& leftovers) {
  std::string item;
  change_leaf(rope, rope->weight.count - 1, leftovers, [&](Piece*& leaf, std::size_t at) {
    const Bytes run = run_in(*leaf, at, 1);
    item = run;
    replace_run(leaf, run, {});
  });
  rebalance_top(rope, leftovers);
  return item;
}

}  // namespace banyan::documents
