#include "protocols/active/list_pieces.h"

#include <utility>

#include "base/spare_room.h"

namespace banyan::active {

namespace {

using Pieces = std::vector<ListPieces::Piece>;

constexpr std::size_t kNodeWidthMax = 16;  // the limit on a node's pieces or children

// Moves the items from `first` on to the end of `to`.
template <class Item>
void move_items(std::vector<Item>& from, std::size_t first, std::vector<Item>& to) {
  const auto begin = from.begin() + static_cast<std::ptrdiff_t>(first);
  to.insert(to.end(), std::make_move_iterator(begin), std::make_move_iterator(from.end()));
  from.erase(begin, from.end());
  free_spare_room(from);
}

// A leaf grows in small steps, because the leaves take most of the memory.
void insert_piece(Pieces& pieces, std::size_t at, ListPieces::Piece piece) {
  if (pieces.size() == pieces.capacity()) pieces.reserve(pieces.size() + 3);
  pieces.insert(pieces.begin() + static_cast<std::ptrdiff_t>(at), std::move(piece));
}

// If the piece has more than `kept` elements, the others become a new piece that follows it.
void split_piece(Pieces& pieces, std::size_t at, std::size_t kept) {
  ListPieces::Piece& first = pieces[at];
  if (kept >= first.count) return;
  ListPieces::Piece second{.added = first.added,
                           .count = first.count - kept,
                           .is_shown = first.is_shown,
                           .removed = first.removed,
                           .lapses = first.lapses};
  if (!first.values.empty()) move_items(first.values, kept, second.values);
  first.count = kept;
  insert_piece(pieces, at + 1, std::move(second));
}

// Visits the writes that decide whether a viewer finds the piece.
void for_each_dot(const ListPieces::Piece& piece, const auto& visit) {
  visit(piece.added);
  std::ranges::for_each(piece.removed, visit);
  for (const ListPieces::Lapse& lapse : piece.lapses) {
    visit(lapse.expiry);
    if (lapse.revival.time != 0) visit(lapse.revival);
  }
}

// A removed piece is replaced by an empty one. Otherwise the elements that were inserted after it
// would count as inserted after the previous piece.
void put_to_rest(ListPieces::Piece& piece, const Seen& seen) {
  if (seen.has(piece.replaced)) piece.replaced = {};
  if (!seen.has(piece.added)) return;
  // An expiry is at rest only after its revivals have arrived, but possibly before they are.
  const auto is_final = [&](const ListPieces::Lapse& each) {
    return each.revival.time == 0 && seen.has(each.expiry);
  };
  if (!piece.is_kept_in(seen) || std::ranges::any_of(piece.lapses, is_final)) piece = {};
  for (const ListPieces::Lapse& lapse : std::vector(piece.lapses))
    if (lapse.revival.time != 0 && seen.has(lapse.revival))
      std::erase_if(piece.lapses, [&](const auto& each) { return each.expiry == lapse.expiry; });
  piece.added = {};
  piece.pushed = ListPieces::End::none;
}

void join_pieces_at_rest(Pieces& pieces) {
  const auto is_at_rest = [](const ListPieces::Piece& piece) {
    return piece.added.time == 0 && piece.removed.empty() && piece.replaced.time == 0 &&
           piece.lapses.empty();
  };
  Pieces joined;
  for (ListPieces::Piece& piece : pieces) {
    if (joined.empty() || !is_at_rest(piece) || !is_at_rest(joined.back())) {
      joined.push_back(std::move(piece));
      continue;
    }
    ListPieces::Piece& before = joined.back();
    before.is_open = before.is_open || piece.is_open;
    before.count = before.is_open ? 0 : before.count + piece.count;
  }
  pieces = std::move(joined);
}

}  // namespace

bool ListPieces::Piece::is_kept_in(const Seen& view) const {
  return view.has(added) && std::ranges::none_of(removed, [&](auto& dot) { return view.has(dot); });
}

bool ListPieces::Piece::has_lapsed_in(const Seen& view, const Dot& but) const {
  return std::ranges::any_of(lapses, [&](const Lapse& lapse) {
    const auto undoes = [&](const Lapse& each) {
      return each.expiry == lapse.expiry && each.revival.time != 0 && view.has(each.revival);
    };
    return lapse.expiry != but && view.has(lapse.expiry) && std::ranges::none_of(lapses, undoes);
  });
}

bool ListPieces::Piece::is_present() const {
  return removed.empty() &&
         std::ranges::all_of(lapses, [](const Lapse& each) { return each.revival.time != 0; });
}

// ---- A node's summary of the pieces below it.

void ListPieces::Bounds::add(const Span& span) {
  for (Span& each : spans_) {
    if (each.first.writer != span.first.writer) continue;
    each = {std::min(each.first, span.first), std::max(each.last, span.last)};
    return;
  }
  spans_.push_back(span);
}

bool ListPieces::Bounds::are_all_in(const Seen& seen) const {
  return std::ranges::all_of(spans_, [&](const Span& span) { return seen.has(span.last); });
}

bool ListPieces::Bounds::is_none_in(const Seen& seen) const {
  return std::ranges::none_of(spans_, [&](const Span& span) { return seen.has(span.first); });
}

ListPieces::Totals ListPieces::Totals::of(const Piece& piece) {
  const bool is_present = piece.is_present();
  return {.pieces = 1,
          .present = is_present ? piece.count : 0,
          .shown = piece.is_shown ? piece.count : 0,
          .earliest = piece.added,
          .latest = piece.added,
          .latest_at_tail = piece.pushed == End::tail ? piece.added : Dot(),
          .has_new = is_present && piece.added.time != 0,
          .has_open = piece.is_open,
          .has_values = !piece.values.empty(),
          .has_lapse = !piece.lapses.empty(),
          .differs = piece.is_shown != is_present || !piece.values.empty()};
}

void ListPieces::Totals::add(const Totals& other) {
  pieces += other.pieces;
  present += other.present;
  shown += other.shown;
  if (other.earliest < earliest) earliest = other.earliest;
  if (other.latest > latest) latest = other.latest;
  if (other.latest_at_tail > latest_at_tail) latest_at_tail = other.latest_at_tail;
  has_new = has_new || other.has_new;
  has_open = has_open || other.has_open;
  has_values = has_values || other.has_values;
  has_lapse = has_lapse || other.has_lapse;
  differs = differs || other.differs;
}

void ListPieces::Node::sum_up() {
  Totals sum;
  for (const Piece& piece : pieces) sum.add(Totals::of(piece));
  for (const Node& child : children) sum.add(child.totals);
  totals = sum;
  views.clear();
  counted_in = 0;
}

void ListPieces::Node::rebuild() {
  sum_up();
  writes = {};
  for (const Node& child : children) writes.add(child.writes);
  for (const Piece& piece : pieces) {
    for_each_dot(piece, [&](const Dot& dot) { writes.add(dot); });
    if (piece.replaced.time != 0) writes.add(piece.replaced);
  }
}

// Moves the second half of the pieces or children into a new node, and returns that node.
ListPieces::Node ListPieces::Node::split_off() {
  Node second;
  move_items(pieces, pieces.size() / 2, second.pieces);
  move_items(children, children.size() / 2, second.children);
  rebuild();
  second.rebuild();
  return second;
}

ListPieces::ListPieces(std::vector<Piece> pieces) {
  std::vector<Node> level(1);
  for (Piece& piece : pieces) {
    if (level.back().pieces.size() == kNodeWidthMax) level.emplace_back();
    level.back().pieces.push_back(std::move(piece));
  }
  while (level.size() > 1)
    for (Node& node : std::exchange(level, std::vector<Node>(1))) {
      node.rebuild();
      if (level.back().children.size() == kNodeWidthMax) level.emplace_back();
      level.back().children.push_back(std::move(node));
    }
  root_ = std::move(level[0]);
  root_.rebuild();
}

void ListPieces::for_each(const Node& node, const Read& read) {
  for (const Piece& piece : node.pieces) read(piece);
  for (const Node& child : node.children) for_each(child, read);
}

// ---- The list as the viewer saw it.

// A write keeps `visible` up to date, but drops the views of the nodes that it changes. The next
// period recomputes those views, so periods are kept short even if the viewer stays the same.
void ListPieces::begin_write(const Dot& dot, const Seen& had) {
  constexpr unsigned kWritesInPeriodMax = 256;
  const Writer before = std::exchange(write_, dot).writer;
  if (dot.writer == before && had == had_ && ++writes_in_period_ < kWritesInPeriodMax) return;
  viewer_ = had_ = had;
  viewer_.add({.time = UINT64_MAX, .writer = dot.writer, .position = UINT64_MAX});
  writes_in_period_ = 0;
  ++period_;
}

std::size_t ListPieces::visible(Node& node) {
  if (std::exchange(node.counted_in, period_) == period_) return node.visible;
  if (node.writes.are_all_in(viewer_)) return node.visible = node.totals.present;
  if (node.writes.is_none_in(viewer_)) return node.visible = 0;
  return node.visible = node.is_leaf() ? count_visible(node) : view_of(node).count;
}

std::size_t ListPieces::count_visible(Node& node) {
  std::size_t count = 0;
  for (const Piece& piece : node.pieces) count += piece.is_in(viewer_) ? piece.count : 0;
  for (Node& child : node.children) count += visible(child);
  return count;
}

const ListPieces::View& ListPieces::view_of(Node& node) {
  constexpr std::size_t kViewsMax = 8;
  for (const View& view : node.views)
    if (view.seen.are_all_in(viewer_) && view.unseen.is_none_in(viewer_)) return view;
  View view{.found_by = write_.writer};
  for (Node& child : node.children) add_view(child, view);
  std::erase_if(node.views, [&](const View& each) { return each.found_by == view.found_by; });
  if (node.views.size() == kViewsMax) node.views.erase(node.views.begin());
  return node.views.emplace_back(std::move(view));
}

void ListPieces::add_view(Node& node, View& view) {
  if (node.writes.are_all_in(viewer_)) {
    view.seen.add(node.writes);
    view.count += node.totals.present;
  } else if (node.writes.is_none_in(viewer_)) {
    view.unseen.add(node.writes);
  } else if (node.is_leaf()) {
    const auto add = [&](const Dot& dot) { (viewer_.has(dot) ? view.seen : view.unseen).add(dot); };
    for (const Piece& piece : node.pieces) for_each_dot(piece, add);
    view.count += visible(node);
  } else {
    const View& part = view_of(node);
    view.seen.add(part.seen);
    view.unseen.add(part.unseen);
    view.count += part.count;
  }
}

// ---- Changes.

// Calls enter(node, is_last) for the children of the root, and of each node for which it returns
// true. For such a leaf it calls visit_leaf(pieces, is_last), which may add up to two pieces.
// `is_last` says that the node holds the end of the list. `writes` are those that visit_leaf() may
// note in a piece, and are empty between writes.
template <class Enter, class VisitLeaf>
void ListPieces::walk(std::span<const Dot> writes, const Enter& enter,
                      const VisitLeaf& visit_leaf) {
  walk(root_, true, writes, enter, visit_leaf);
  if (root_.pieces.size() + root_.children.size() <= kNodeWidthMax) return;
  Node second = root_.split_off();
  Node first = std::exchange(root_, {});
  root_.children.push_back(std::move(first));
  root_.children.push_back(std::move(second));
  root_.rebuild();
}

template <class Enter, class VisitLeaf>
void ListPieces::walk(Node& node, bool is_last, std::span<const Dot> writes, const Enter& enter,
                      const VisitLeaf& visit_leaf) {
  std::vector<Node>& children = node.children;
  if (node.is_leaf()) visit_leaf(node.pieces, is_last);
  for (auto child = children.begin(); child != children.end(); ++child) {
    const bool is_last_child = is_last && std::next(child) == children.end();
    if (!enter(*child, is_last_child)) continue;
    walk(*child, is_last_child, writes, enter, visit_leaf);
    if (child->pieces.size() + child->children.size() > kNodeWidthMax)
      child = children.insert(std::next(child), child->split_off());
  }
  node.sum_up();
  if (writes.empty()) return;
  for (const Dot& dot : writes) node.writes.add(dot);
  node.counted_in = period_;
  node.visible = count_visible(node);
}

// Visits all pieces of the leaves whose totals are wanted.
template <class Wants>
void ListPieces::visit_leaves(std::span<const Dot> writes, const Wants& wants, const Visit& visit) {
  if (!wants(root_.totals)) return;
  walk(
      writes, [&](const Node& node, bool) { return wants(node.totals); },
      [&](Pieces& pieces, bool) { std::ranges::for_each(pieces, visit); });
}

void ListPieces::insert(Piece piece, std::size_t index) {
  const End end = piece.pushed;
  const auto goes_before = [&](const Totals& totals) {
    if (end == End::tail) return totals.latest_at_tail > write_;
    return totals.latest_at_tail != Dot() || totals.earliest < write_;
  };
  std::size_t to_pass = end == End::none ? std::min(index, length()) : 0;
  bool is_done = false;
  const auto enter = [&](Node& node, bool is_last) {
    if (to_pass == 0) return !is_done && (is_last || goes_before(node.totals));
    if (to_pass <= visible(node)) return true;
    to_pass -= visible(node);
    return false;
  };
  std::vector<Dot> writes = piece.removed;
  writes.push_back(write_);
  walk(writes, enter, [&](Pieces& pieces, bool is_last) {
    std::size_t at = 0;
    for (; to_pass > 0; ++at) {
      if (!pieces[at].is_in(viewer_)) continue;
      split_piece(pieces, at, to_pass);
      to_pass -= pieces[at].count;
    }
    while (at < pieces.size() && !goes_before(Totals::of(pieces[at]))) ++at;
    is_done = at < pieces.size() || is_last;
    if (is_done) insert_piece(pieces, at, std::move(piece));
  });
}

void ListPieces::change(std::size_t index, std::size_t count, const Visit& visit) {
  if (count == 0) return;
  const auto enter = [&](Node& node, bool) {
    if (count == 0) return false;
    if (index < visible(node)) return true;
    index -= visible(node);
    return false;
  };
  walk({&write_, 1}, enter, [&](Pieces& pieces, bool) {
    for (std::size_t at = 0; at < pieces.size() && count > 0; ++at) {
      if (pieces[at].count == 0 || !pieces[at].is_in(viewer_)) continue;
      const bool is_before = index > 0;
      std::size_t& left = is_before ? index : count;
      split_piece(pieces, at, left);
      left -= pieces[at].count;
      if (!is_before) visit(pieces[at]);
    }
  });
}

void ListPieces::change_open(const Visit& visit) {
  visit_leaves({&write_, 1}, std::mem_fn(&Totals::has_open), [&](Piece& piece) {
    if (piece.is_open) visit(piece);
  });
}

void ListPieces::change_lapsed(const Visit& visit) {
  visit_leaves({&write_, 1}, std::mem_fn(&Totals::has_lapse), [&](Piece& piece) {
    if (!piece.lapses.empty()) visit(piece);
  });
}

void ListPieces::change_added(const Dot& after, const Dot& last, const Visit& visit) {
  const auto wants = [&](const Totals& all) { return all.latest > after && all.earliest <= last; };
  visit_leaves({&write_, 1}, wants, [&](Piece& piece) {
    if (piece.added > after && piece.added <= last) visit(piece);
  });
}

void ListPieces::close(std::size_t count, const std::function<bool(const Piece&)>& is_meant) {
  visit_leaves({}, std::mem_fn(&Totals::has_open), [&](Piece& piece) {
    if (!piece.is_open || !is_meant(piece)) return;
    piece.count = count;
    piece.is_open = false;
  });
}

void ListPieces::show(const Visit& visit, const std::function<void(std::size_t)>& pass) {
  const auto enter = [&](const Node& node, bool) {
    if (!node.totals.differs) pass(node.totals.shown);
    return node.totals.differs;
  };
  walk({}, enter, [&](Pieces& pieces, bool) { std::ranges::for_each(pieces, visit); });
}

void ListPieces::hide() {
  const auto may_be_shown = [](const Totals& totals) {
    return totals.shown > 0 || totals.has_values || totals.has_open;
  };
  visit_leaves({}, may_be_shown, [](Piece& piece) {
    piece.is_shown = false;
    piece.values = {};
  });
}

// ---- Putting writes to rest.

void ListPieces::rest(Node& node, const Seen& seen, Garbage& garbage) {
  constexpr std::size_t kPiecesFreedAtOnce = 256;
  if (node.writes.is_none_in(seen)) return;
  if (node.writes.are_all_in(seen) && !node.totals.differs && !node.totals.has_open) {
    Node old = std::exchange(node, {.pieces = {Piece{.count = node.totals.present}}});
    if (old.totals.pieces > kPiecesFreedAtOnce)
      garbage.push_back(std::make_shared<Node>(std::move(old)));
  }
  for (Piece& piece : node.pieces) put_to_rest(piece, seen);
  join_pieces_at_rest(node.pieces);
  // If there is room, the children of a child take its place, which keeps the tree low.
  std::size_t to_come = node.children.size();
  for (Node& child : std::exchange(node.children, {})) {
    rest(child, seen, garbage);
    --to_come;
    if (child.is_leaf() || node.children.size() + child.children.size() + to_come > kNodeWidthMax)
      node.adopt(std::move(child));
    else
      for (Node& grandchild : child.children) node.adopt(std::move(grandchild));
  }
  node.rebuild();
}

// Adds a last child. Two leaves become one if their pieces fit.
void ListPieces::Node::adopt(Node child) {
  if (is_leaf() || !child.is_leaf() || !children.back().is_leaf() ||
      children.back().pieces.size() + child.pieces.size() > kNodeWidthMax)
    return children.push_back(std::move(child));
  move_items(child.pieces, 0, children.back().pieces);
  join_pieces_at_rest(children.back().pieces);
  children.back().rebuild();
}

}  // namespace banyan::active
