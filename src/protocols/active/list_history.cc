#include "protocols/active/list_history.h"

#include "base/number.h"
#include "base/size.h"
#include "base/take_until.h"
#include "data/values/list.h"

namespace banyan::active {

namespace {

constexpr std::size_t kLengthMax = std::size_t{1} << 40;
// In the packed removals of a piece, this precedes the two dots of a lapse. It also stands for a
// missing revival. No site has seen this dot.
constexpr Dot kLapseMark{.time = Time{1} << 60, .writer = 0, .position = 1};

// Parses Note::list, which holds the length and then indexes in ascending order.
std::vector<std::size_t> places_in(const Write& write) {
  std::vector<std::size_t> numbers;
  if (!write.note || write.note->kind != Note::list) return numbers;
  for (Bytes rest = write.note->content; !rest.empty();)
    numbers.push_back(
        std::min<std::size_t>(parse_unsigned(take_until(rest, ',')).value_or(0), kLengthMax));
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

// The desired list is a series of stretches. Each consists of elements that the keyspace already
// has, followed by new ones.
struct Stretch {
  Range kept{};
  std::vector<Bytes> added{};
};

// Appends the elements of these stretches. It reads the list in one pass, because finding an index
// takes time in a long list.
void add_elements(const store::Entry* entry, std::span<const Stretch> stretches,
                  std::vector<std::string>& elements) {
  auto stretch = stretches.begin();
  const auto end_stretch = [&] {
    elements.insert(elements.end(), stretch->added.begin(), stretch->added.end());
    ++stretch;
  };
  while (stretch != stretches.end() && stretch->kept.count == 0) end_stretch();
  if (stretch != stretches.end() && entry != nullptr) {
    const values::ListView list(entry->body());
    const Range last = stretches.back().kept;
    const std::size_t end = std::min(last.first + last.count, list.size());
    std::size_t index = stretch->kept.first;
    const auto add = [&](const auto& value) {
      IntegerText room;
      if (index++ >= stretch->kept.first) elements.emplace_back(value.as_text(room));
      if (index == stretch->kept.first + stretch->kept.count) end_stretch();
      return true;
    };
    if (index < end) list.visit(index, end - index, false, add);
  }
  while (stretch != stretches.end()) end_stretch();
}

}  // namespace

// ---- Writes.

bool ListHistory::begin(const Author& by, bool is_shown) {
  if (taken_.has(by.dot)) return false;
  is_shown_ = is_shown;
  pieces_.begin_write(by.dot, *by.had);
  taken_.add(by.dot);
  return true;
}

std::size_t ListHistory::take(const Write& write, const Author& by,
                              std::span<const Dot> beaten_by) {
  const std::vector<Bytes>& words = write.words;
  const std::vector<std::size_t> numbers = places_in(write);
  if (!numbers.empty())
    pieces_.close(numbers[0] - std::min(numbers[0], pieces_.length()),
                  [&](const Piece& open) { return open.is_in(pieces_.viewer()); });
  const std::size_t length = pieces_.length(), index = numbers.size() > 1 ? numbers[1] : 0;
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
    default:  // LSET
      pieces_.change(index, 1, [&](Piece& element) {
        if (element.replaced > by.dot) return;
        element.replaced = by.dot;
        if (!is_shown_) element.values = {words[3]};
      });
      return 0;
  }
}

void ListHistory::add(Piece piece, std::size_t index, std::span<const Dot> beaten_by) {
  piece.removed.assign(beaten_by.begin(), beaten_by.end());
  piece.is_shown = is_shown_ && beaten_by.empty();
  if (is_shown_ || !beaten_by.empty()) piece.values = std::vector<Bytes>();
  pieces_.insert(std::move(piece), index);
}

void ListHistory::remove(Piece& piece, const Dot& dot) const {
  piece.removed.push_back(dot);
  if (is_shown_) piece.is_shown = false;
}

std::size_t ListHistory::remove(std::size_t index, std::size_t count, const Dot& dot) {
  if (index >= pieces_.length()) return 0;
  std::size_t twice = 0;
  pieces_.change(index, count, [&](Piece& piece) {
    if (!piece.removed.empty()) twice += piece.count;
    remove(piece, dot);
  });
  return twice;
}

void ListHistory::remove_seen(const Author& by, bool is_expiry) {
  const auto take_away = [&](Piece& piece) {
    if (!is_expiry) return remove(piece, by.dot);
    piece.lapses.push_back({by.dot});
    if (is_shown_) piece.is_shown = false;
  };
  pieces_.change(0, pieces_.length(), take_away);
  pieces_.change_open([&](Piece& open) {
    if (open.is_in(pieces_.viewer())) take_away(open);
  });
}

void ListHistory::remove_lapsed(const Author& by) {
  pieces_.change_lapsed([&](Piece& piece) {
    if (piece.is_kept_in(pieces_.viewer()) && piece.has_lapsed_in(pieces_.viewer()))
      remove(piece, by.dot);
  });
}

// Only the pieces that the author holds are revived, because their values must come with them.
void ListHistory::revive(const Author& by, const Dot& expiry, std::span<const Bytes> elements,
                         const std::map<Dot, Bytes>& replacements) {
  const Seen& viewer = pieces_.viewer();
  pieces_.change_lapsed([&](Piece& piece) {
    if (!piece.is_kept_in(viewer) || piece.has_lapsed_in(viewer, expiry) ||
        std::ranges::count(piece.lapses, expiry, &ListPieces::Lapse::expiry) == 0)
      return;
    std::erase_if(piece.lapses, [&](const auto& each) {
      return each.expiry == expiry && each.revival.time == 0;
    });
    piece.lapses.push_back({expiry, by.dot});
    if (is_shown_) piece.is_shown = piece.is_present();
  });
  const auto missing = [&] {
    return elements.size() - std::min(elements.size(), pieces_.length());
  };
  pieces_.close(missing(), [&](const Piece& open) { return open.is_in(viewer); });
  // An overflow of the journal has taken the expiry away, and the pieces with it.
  if (missing() > 0) add({.added = by.dot, .count = missing(), .pushed = End::head}, 0, {});
  if (is_shown_) return;
  std::size_t index = 0;
  pieces_.change(0, elements.size(), [&](Piece& piece) {
    const auto own = elements.subspan(std::exchange(index, index + piece.count), piece.count);
    if (piece.is_shown || !piece.values.empty() || !piece.is_present()) return;
    piece.values.assign(own.begin(), own.end());
    if (const auto later = replacements.find(piece.replaced);
        later != replacements.end() && !viewer.has(piece.replaced))
      piece.values = {later->second};
  });
}

void ListHistory::remove_unseen(const Author& by, const Dot& after, const Dot& last) {
  const auto is_ours = [&](const Dot& dot) { return dot.writer == by.dot.writer; };
  pieces_.change_added(after, last, [&](Piece& piece) {
    if (!by.has_seen(piece.added) && std::ranges::none_of(piece.removed, is_ours))
      remove(piece, by.dot);
  });
}

// ---- The list in the keyspace.

// The longest run of elements that is already correct stays in place. The rest is trimmed and
// pushed again.
void ListHistory::show(unsigned database, Bytes key, Block& out) {
  const store::Entry* entry = out.data().find(database, key);
  if (entry != nullptr && type_of(*entry) != Type::list) entry = nullptr;
  const std::size_t length = entry != nullptr ? values::ListView(entry->body()).size() : 0;
  pieces_.close(length - std::min(length, pieces_.shown_length()), &Piece::is_shown);
  std::vector<Stretch> stretches(1);
  std::size_t at = 0;
  const auto keep = [&](std::size_t count) {
    if (count == 0) return;
    const Stretch& last = stretches.back();
    if (!last.added.empty() || last.kept.first + last.kept.count != at)
      stretches.push_back({.kept = {at, 0}});
    stretches.back().kept.count += count;
    at += count;
  };
  const auto show_piece = [&](Piece& piece) {
    const std::vector<Bytes> values = std::exchange(piece.values, {});
    const bool is_present = piece.is_present();
    std::vector<Bytes>& added = stretches.back().added;
    if (is_present) added.insert(added.end(), values.begin(), values.end());
    if (!std::exchange(piece.is_shown, is_present)) return;
    if (is_present && values.empty())
      keep(piece.count);
    else
      at += piece.count;
  };
  pieces_.show(show_piece, keep);

  const auto staying =
      std::ranges::max_element(stretches, {}, [](const Stretch& each) { return each.kept.count; });
  const Range longest = std::exchange(staying->kept, {});
  std::vector<std::string> before, after;
  add_elements(entry, {stretches.begin(), staying}, before);
  add_elements(entry, {staying, stretches.end()}, after);
  // The commands are ordered so that the list is never empty in between, because the key would then
  // lose its deadline.
  if (longest.count > 0 && longest.count < length)
    out.run(database, {"LTRIM", key, std::to_string(longest.first),
                       std::to_string(longest.first + longest.count - 1)});
  std::ranges::reverse(before);
  push_all(out, database, {"LPUSH", key}, before);
  push_all(out, database, {"RPUSH", key}, after);
  if (longest.count == 0 && length > 0)
    out.run(database, {"LTRIM", key, std::to_string(length), "-1"});
}

// ---- Putting writes to rest.

bool ListHistory::rest(const Seen& seen, std::vector<std::shared_ptr<void>>& garbage) {
  pieces_.rest(seen, garbage);
  taken_.raise_floor(seen.floor());
  return !seen.has(taken_);
}

void ListHistory::pack(Packer& out) const {
  out.add(taken_, pieces_.size());
  pieces_.for_each([&](const Piece& piece) {
    out.add(piece.added, piece.replaced, piece.count, std::to_underlying(piece.pushed),
            piece.is_open);
    out.number(piece.removed.size() + 3 * piece.lapses.size());
    for (const Dot& dot : piece.removed) dot.pack(out);
    for (const auto& [expiry, revival] : piece.lapses)
      out.add(kLapseMark, expiry, revival.time != 0 ? revival : kLapseMark);
  });
}

void ListHistory::unpack(Unpacker& in) {
  taken_ = Seen::unpack(in);
  std::vector<Piece> pieces;
  for (std::size_t left = in.count(); left > 0 && in.is_good(); --left) {
    Piece& piece = pieces.emplace_back();
    piece.added = Dot::unpack(in);
    piece.replaced = Dot::unpack(in);
    piece.count = in.number(kLengthMax);
    piece.pushed = static_cast<End>(in.number(2));
    piece.is_open = in.number(1) != 0;
    for (std::size_t dots = in.count(); dots > 0; --dots) piece.removed.push_back(Dot::unpack(in));
    while (piece.removed.size() >= 3 && piece.removed.end()[-3] == kLapseMark) {
      const Dot revival = piece.removed.back();
      piece.lapses.push_back({piece.removed.end()[-2], revival == kLapseMark ? Dot() : revival});
      piece.removed.resize(piece.removed.size() - 3);
    }
    std::ranges::reverse(piece.lapses);
    piece.is_shown = piece.is_present();
  }
  pieces_ = ListPieces(std::move(pieces));
}

}  // namespace banyan::active
