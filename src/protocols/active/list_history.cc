#include "protocols/active/list_history.h"

#include "base/number.h"
#include "base/size.h"
#include "data/values/list.h"

namespace banyan::active {

namespace {

constexpr std::size_t kLengthMax = std::size_t{1} << 40;

// Note::list: the length, then places in ascending order.
std::vector<std::size_t> places_in(const Write& write) {
  std::vector<std::size_t> numbers;
  if (!write.note || write.note->kind != Note::list) return numbers;
  for (Bytes rest = write.note->content; !rest.empty();) {
    const Bytes number = rest.substr(0, rest.find(','));
    numbers.push_back(std::min<std::size_t>(parse_unsigned(number).value_or(0), kLengthMax));
    rest.remove_prefix(std::min(rest.size(), number.size() + 1));
  }
  return numbers;
}

void push_all(Block& out, unsigned database, Command words, std::span<const std::string> values) {
  constexpr std::size_t kAtOnce = 1024;
  for (std::size_t at = 0; at < values.size(); at += kAtOnce) {
    const auto some = values.subspan(at, std::min(kAtOnce, values.size() - at));
    words.resize(2);
    words.insert(words.end(), some.begin(), some.end());
    out.run(database, words);
  }
}

}  // namespace

bool ListHistory::Piece::is_in(const Seen& view) const {
  return view.has(added) && std::ranges::none_of(removed, [&](auto& dot) { return view.has(dot); });
}

// ---- Folds.

ListHistory::Piece ListHistory::Piece::split_off(std::size_t kept) {
  Piece second{.added = added, .count = count - kept, .removed = removed, .is_shown = is_shown};
  if (!values.empty()) {
    second.values.assign(values.begin() + static_cast<std::ptrdiff_t>(kept), values.end());
    values.resize(kept);
  }
  if (folded != nullptr) {
    const bool is_near_head = kept * 2 <= count;
    auto at = is_near_head ? folded->begin() : folded->end();
    std::size_t begin = is_near_head ? 0 : count;
    for (; is_near_head && begin + at->count <= kept; ++at) begin += at->count;
    while (begin > kept) begin -= (--at)->count;
    if (begin < kept) at = folded->insert(std::next(at), at->split_off(kept - begin));
    second.folded = std::make_unique<std::list<Piece>>();
    second.folded->splice(second.folded->end(), *folded, is_near_head ? folded->begin() : at,
                          is_near_head ? at : folded->end());
    if (is_near_head) folded.swap(second.folded);
  }
  count = kept;
  return second;
}

// The piece, or those that are folded into it.
void ListHistory::move_out(Place piece, std::list<Piece>& to, Place before) {
  if (piece->folded == nullptr) return to.splice(before, pieces_, piece);
  if (piece->count > 0 &&
      (!piece->removed.empty() || piece->replaced.time != 0 || !piece->is_shown))
    for (Piece& inner : *piece->folded) {
      inner.removed = piece->removed;
      inner.replaced = std::max(inner.replaced, piece->replaced);
      inner.is_shown = piece->is_shown;
      inner.values = piece->values;
    }
  to.splice(before, *piece->folded);
  pieces_.erase(piece);
}

// Pieces that are gone stay apart: what was inserted behind them is not behind the piece before.
void ListHistory::fold(const Seen& seen) {
  forget_places();
  is_hidden_ = false;
  folded_.add(seen);
  Piece* into = nullptr;
  for (auto next = pieces_.begin(); next != pieces_.end();) {
    const Place piece = next++;
    const bool stays = piece->removed.empty();
    if (!seen.has(piece->added) || !seen.has(piece->replaced) || piece->is_in(seen) != stays ||
        piece->is_shown != stays || !piece->values.empty() || piece->is_open) {
      into = nullptr;
      continue;
    }
    const std::size_t count = stays ? piece->count : 0;
    if (into == nullptr || (into->count == 0) != (count == 0))
      into = &*pieces_.insert(piece, {.folded = std::make_unique<std::list<Piece>>()});
    into->count += count;
    move_out(piece, *into->folded, into->folded->end());
  }
}

void ListHistory::unfold() {
  forget_places();
  folded_ = {};
  for (auto next = pieces_.begin(); next != pieces_.end();)
    if (const Place piece = next++; piece->folded != nullptr) move_out(piece, pieces_, piece);
}

void ListHistory::forget_places() {
  has_view_ = false;
  view_.clear();
  last_head_ = last_tail_ = std::nullopt;
}

// ---- The list as an author saw it.

void ListHistory::change_viewer(const Seen& viewer) {
  constexpr unsigned kViewersPerFold = 4;
  has_view_ = false;
  if (!viewer.has(folded_)) unfold();
  recent_ = viewers_ == 0 ? viewer : recent_.common(viewer);
  viewers_ = (viewers_ + 1) % kViewersPerFold;
  if (viewers_ == 0) fold(recent_);
}

bool ListHistory::begin(const Author& by, bool is_shown) {
  if (taken_.has(by.dot)) return false;
  is_shown_ = is_shown;
  Seen viewer = taken_.common(*by.had);
  viewer.raise_floor(by.had->floor());  // which may stand for all that it had of a writer
  for (const Dot& dot : taken_.dots())
    if (dot.writer == by.dot.writer) viewer.add(dot);
  if (viewer != viewer_) change_viewer(viewer);
  viewer_ = std::move(viewer);
  viewer_.add(by.dot);
  taken_.add(by.dot);
  return true;
}

void ListHistory::make_view(std::optional<std::size_t> length) {
  if (has_view_ && length.value_or(view_length_) == view_length_) return;
  has_view_ = true;
  view_.clear();
  view_length_ = 0;
  for (auto piece = pieces_.begin(); piece != pieces_.end(); ++piece) {
    if (!piece->is_in(viewer_)) continue;
    view_.push_back(piece);
    view_length_ += piece->count;
  }
  for (const Place piece : view_) {
    if (!piece->is_open || !length) continue;
    piece->count = *length - std::min(*length, view_length_);
    piece->is_open = false;
    view_length_ += piece->count;
  }
}

// Returns the number of the piece of the view that then begins at this index.
std::size_t ListHistory::split_view(std::size_t index) {
  index = std::min(index, view_length_);
  std::size_t number = 0, begin = 0;
  if (index * 2 <= view_length_) {
    for (; number < view_.size() && begin + view_[number]->count <= index; ++number)
      begin += view_[number]->count;
  } else {
    for (number = view_.size(), begin = view_length_; begin > index;)
      begin -= view_[--number]->count;
  }
  if (begin == index) return number;
  ++piece_count_;
  const Place added =
      pieces_.insert(std::next(view_[number]), view_[number]->split_off(index - begin));
  view_.insert(view_.begin() + static_cast<std::ptrdiff_t>(++number), added);
  return number;
}

// ---- Writes.

std::size_t ListHistory::take(const Write& write, const Author& by,
                              std::span<const Dot> beaten_by) {
  const std::vector<Bytes>& words = write.words;
  const std::vector<std::size_t> numbers = places_in(write);
  make_view(numbers.empty() ? std::nullopt : std::optional(numbers[0]));
  const std::size_t length = view_length_, index = numbers.size() > 1 ? numbers[1] : 0;
  const auto number = [&](std::size_t word) {
    return word < words.size() ? parse_int(words[word]).value_or(0) : 1;
  };
  Piece piece{.added = by.dot, .count = words.size() - 2, .values{words.begin() + 2, words.end()}};
  switch (write.name) {
    case short_name("lpush"):
      std::ranges::reverse(piece.values);
      piece.pushed = End::head;
      add(std::move(piece), 0, beaten_by);
      return 0;
    case short_name("rpush"):
      piece.pushed = End::tail;
      add(std::move(piece), length, beaten_by);
      return 0;
    case short_name("linsert"):
      add({.added = by.dot,
           .count = 1,
           .pushed = index == 0 || length == 0 ? End::head : End::none,
           .values = {words[4]}},
          index, beaten_by);
      return 0;
    case short_name("lpop"):
      return remove(0, static_cast<std::size_t>(number(2)), by.dot);
    case short_name("rpop"): {
      const std::size_t count = std::min(length, static_cast<std::size_t>(number(2)));
      return remove(length - count, count, by.dot);
    }
    case short_name("ltrim"): {
      const Range kept = clamp_range(number(2), number(3), length);
      remove(kept.first + kept.count, length, by.dot);
      remove(0, kept.first, by.dot);
      return 0;
    }
    case short_name("lrem"):
      for (std::size_t i = numbers.size(); i > 1; --i) remove(numbers[i - 1], 1, by.dot);
      return 0;
    default: {  // LSET
      if (index >= length) return 0;
      (void)split_view(index + 1);
      Piece& element = *view_[split_view(index)];
      if (element.replaced > by.dot) return 0;
      element.replaced = by.dot;
      if (!is_shown_) element.values = {words[3]};
      is_hidden_ = false;
      return 0;
    }
  }
}

void ListHistory::add(Piece piece, std::size_t index, std::span<const Dot> beaten_by) {
  const Dot dot = piece.added;
  const End end = piece.pushed;
  piece.removed.assign(beaten_by.begin(), beaten_by.end());
  piece.is_shown = is_shown_ && beaten_by.empty();
  if (is_shown_ || !beaten_by.empty()) piece.values = {};
  is_hidden_ = is_hidden_ && !beaten_by.empty();
  std::size_t number = end == End::tail ? view_.size() : 0;
  Place before;
  if (end == End::none) {
    number = split_view(index);
    while (view_[number - 1]->count == 0) --number;
    before = std::next(view_[number - 1]);
    while (before != pieces_.end() && before->pushed != End::tail && before->added > dot) ++before;
  } else {
    before = end == End::head ? place_at_head(dot) : place_at_tail(dot);
  }
  view_length_ += piece.count;
  ++piece_count_;
  const Place added = pieces_.insert(before, std::move(piece));
  view_.insert(view_.begin() + static_cast<std::ptrdiff_t>(number), added);
  if (end != End::none) (end == End::head ? last_head_ : last_tail_) = added;
}

// Before the pushes that are earlier. After a cut, the next push of the other site stands near its
// last one.
ListHistory::Place ListHistory::place_at_head(const Dot& dot) {
  if (!last_head_ || (*last_head_)->added > dot)
    return std::ranges::find_if(pieces_, [&](const Piece& piece) {
      return piece.pushed == End::tail || piece.added < dot;
    });
  Place before = *last_head_;
  for (Place piece = before; piece != pieces_.begin();) {
    if ((--piece)->pushed != End::head) continue;
    if (piece->added > dot) break;
    before = piece;
  }
  return before;
}

// Before the pushes that are later.
ListHistory::Place ListHistory::place_at_tail(const Dot& dot) {
  const auto is_later = [&](const Piece& piece) {
    return piece.pushed == End::tail && piece.added > dot;
  };
  if (last_tail_ && (*last_tail_)->added < dot)
    return std::find_if(*last_tail_, pieces_.end(), is_later);
  auto before = pieces_.end();
  for (Place piece = before; piece != pieces_.begin() && (--piece)->added > dot;)
    if (is_later(*piece)) before = piece;
  return before;
}

void ListHistory::remove(Piece& piece, const Dot& dot) const {
  piece.removed.push_back(dot);
  if (is_shown_) piece.is_shown = false;
}

std::size_t ListHistory::remove(std::size_t index, std::size_t count, const Dot& dot) {
  index = std::min(index, view_length_);
  count = std::min(count, view_length_ - index);
  if (count == 0) return 0;
  const std::size_t first = split_view(index), end = split_view(index + count);
  const auto from = view_.begin() + static_cast<std::ptrdiff_t>(first);
  const auto to = view_.begin() + static_cast<std::ptrdiff_t>(end);
  std::size_t twice = 0;
  for (auto piece = from; piece != to; ++piece) {
    if (!(*piece)->removed.empty()) twice += (*piece)->count;
    remove(**piece, dot);
  }
  view_.erase(from, to);
  view_length_ -= count;
  return twice;
}

void ListHistory::remove_seen(const Author& by) {
  make_view(std::nullopt);
  for (const Place piece : view_) remove(*piece, by.dot);
  view_.clear();
  view_length_ = 0;
}

void ListHistory::remove_if(const Author& by, const std::function<bool(const Dot&)>& is_removed) {
  const auto is_ours = [&](const Dot& dot) { return dot.writer == by.dot.writer; };
  for (Piece& piece : pieces_)
    if (is_removed(piece.added) && std::ranges::none_of(piece.removed, is_ours))
      remove(piece, by.dot);
  has_view_ = false;
}

// ---- The list in the keyspace.

bool ListHistory::has_new_elements() const {
  return std::ranges::any_of(
      pieces_, [](const Piece& piece) { return piece.added.time != 0 && piece.removed.empty(); });
}

void ListHistory::close(std::size_t length) {
  for (const Piece& piece : pieces_)
    if (piece.is_shown) length -= std::min(length, piece.count);
  for (Piece& piece : pieces_) {
    if (!piece.is_open || !piece.is_shown) continue;
    piece.count = length;
    piece.is_open = false;
    has_view_ = false;
  }
}

void ListHistory::hide() {
  if (std::exchange(is_hidden_, true)) return;
  for (Piece& piece : pieces_) {
    piece.is_shown = false;
    piece.values = {};
  }
}

// The longest run of elements that is right stays; the rest is trimmed, and pushed anew.
void ListHistory::show(unsigned database, Bytes key, Block& out) {
  const store::Entry* entry = out.data().find(database, key);
  if (entry != nullptr && type_of(*entry) != Type::list) entry = nullptr;
  const std::size_t length = entry != nullptr ? values::ListView(entry->body()).size() : 0;
  is_hidden_ = false;
  close(length);
  const auto stays = [](const Piece& piece) {
    return piece.is_shown && piece.removed.empty() && piece.values.empty();
  };
  Range longest, run;
  for (const Piece& piece : pieces_) {
    if (!piece.is_shown && !piece.removed.empty()) continue;
    if (stays(piece))
      run.count += piece.count;
    else
      run = {run.first + run.count + (piece.is_shown ? piece.count : 0), 0};
    if (run.count > longest.count) longest = run;
  }
  std::vector<std::string> before, behind;
  std::size_t at = 0;
  for (Piece& piece : pieces_) {
    std::vector<std::string>& side = at <= longest.first && longest.count > 0 ? before : behind;
    const bool is_outside = at < longest.first || at >= longest.first + longest.count;
    if (stays(piece) && is_outside && piece.count > 0 && at + piece.count <= length)
      values::ListView(entry->body()).visit(at, piece.count, false, [&](const auto& value) {
        IntegerText room;
        side.emplace_back(value.as_text(room));
        return true;
      });
    if (piece.removed.empty()) side.insert(side.end(), piece.values.begin(), piece.values.end());
    if (piece.is_shown) at += piece.count;
    piece.is_shown = piece.removed.empty();
    piece.values = {};
  }
  // The key keeps its deadline as long as it is never empty.
  if (longest.count > 0 && longest.count < length)
    out.run(database, {"LTRIM", key, std::to_string(longest.first),
                       std::to_string(longest.first + longest.count - 1)});
  std::ranges::reverse(before);
  push_all(out, database, {"LPUSH", key}, before);
  push_all(out, database, {"RPUSH", key}, behind);
  if (longest.count == 0 && length > 0)
    out.run(database, {"LTRIM", key, std::to_string(length), "-1"});
}

// ---- Rest.

// A piece that is gone leaves an empty one: what was inserted behind it must not count as inserted
// behind the piece before.
bool ListHistory::rest(const Seen& seen) {
  unfold();
  is_hidden_ = false;
  const auto is_plain = [](const Piece& piece) {
    return piece.added.time == 0 && piece.removed.empty() && piece.replaced.time == 0;
  };
  for (auto piece = pieces_.begin(); piece != pieces_.end();) {
    if (seen.has(piece->replaced)) piece->replaced = {};
    if (seen.has(piece->added) && !piece->is_in(seen)) *piece = {};
    if (seen.has(piece->added)) {
      piece->added = {};
      piece->pushed = End::none;
    }
    if (piece == pieces_.begin() || !is_plain(*piece) || !is_plain(*std::prev(piece))) {
      ++piece;
      continue;
    }
    Piece& before = *std::prev(piece);
    before.is_open = before.is_open || piece->is_open;
    before.count = before.is_open ? 0 : before.count + piece->count;
    piece = pieces_.erase(piece);
  }
  piece_count_ = pieces_.size();
  taken_.raise_floor(seen.floor());
  return !seen.has(taken_);
}

void ListHistory::pack(Packer& out) const {
  std::size_t count = 0;
  for (const Piece& piece : pieces_) count += piece.folded != nullptr ? piece.folded->size() : 1;
  taken_.pack(out);
  out.number(count);
  const auto pack_piece = [&](const Piece& piece, const Piece& fold) {
    const std::vector<Dot>& removed = fold.count > 0 ? fold.removed : piece.removed;
    piece.added.pack(out);
    std::max(piece.replaced, fold.replaced).pack(out);
    out.number(piece.count);
    out.number(static_cast<std::uint64_t>(piece.pushed));
    out.number(piece.is_open ? 1 : 0);
    out.number(removed.size());
    for (const Dot& dot : removed) dot.pack(out);
  };
  for (const Piece& piece : pieces_)
    if (piece.folded == nullptr)
      pack_piece(piece, piece);
    else
      for (const Piece& inner : *piece.folded) pack_piece(inner, piece);
}

void ListHistory::unpack(Unpacker& in) {
  taken_ = Seen::unpack(in);
  pieces_.clear();
  for (std::size_t left = in.count(); left > 0 && in.is_good(); --left) {
    Piece& piece = pieces_.emplace_back();
    piece.added = Dot::unpack(in);
    piece.replaced = Dot::unpack(in);
    piece.count = in.number(kLengthMax);
    piece.pushed = static_cast<End>(in.number(2));
    piece.is_open = in.number(1) != 0;
    for (std::size_t dots = in.count(); dots > 0; --dots) piece.removed.push_back(Dot::unpack(in));
    piece.is_shown = piece.removed.empty();
  }
  piece_count_ = pieces_.size();
}

}  // namespace banyan::active
