#include "scripts/libraries/pattern.h"

#include <algorithm>
#include <cstdint>
#include <cstring>

namespace banyan::scripts {
namespace {

enum Class : std::uint16_t {
  kLetter = 1,
  kControl = 2,
  kDigit = 4,
  kLower = 8,
  kPunctuation = 16,
  kSpace = 32,
  kUpper = 64,
  kHexadecimal = 128,
  kZero = 256,
};

constexpr auto kClassesOf = [] {
  std::array<std::uint16_t, 256> classes{};
  const auto add = [&](int first, int last, int which) {
    for (int c = first; c <= last; ++c)
      classes[static_cast<std::size_t>(c)] |= static_cast<std::uint16_t>(which);
  };
  add(0, 0, kZero);
  add(0, 31, kControl);
  add(127, 127, kControl);
  add('\t', '\r', kSpace);
  add(' ', ' ', kSpace);
  add('!', '/', kPunctuation);
  add(':', '@', kPunctuation);
  add('[', '`', kPunctuation);
  add('{', '~', kPunctuation);
  add('0', '9', kDigit | kHexadecimal);
  add('A', 'Z', kLetter | kUpper);
  add('a', 'z', kLetter | kLower);
  add('A', 'F', kHexadecimal);
  add('a', 'f', kHexadecimal);
  return classes;
}();

// The classes that %a, %d and so on stand for. 0 means the character itself.
constexpr auto kClassNamed = [] {
  std::array<std::uint16_t, 256> named{};
  const auto name = [&](char letter, int classes) {
    const std::size_t lower = static_cast<std::uint8_t>(letter);
    named[lower] = named[lower - 'a' + 'A'] = static_cast<std::uint16_t>(classes);
  };
  name('a', kLetter);
  name('c', kControl);
  name('d', kDigit);
  name('l', kLower);
  name('p', kPunctuation);
  name('s', kSpace);
  name('u', kUpper);
  name('w', kLetter | kDigit);
  name('x', kHexadecimal);
  name('z', kZero);
  return named;
}();

std::uint8_t byte(char c) { return static_cast<std::uint8_t>(c); }

// Returns whether c matches %`letter`. An upper-case letter is the complement of the lower-case
// one.
bool is_in_class(char c, char letter) {
  const std::uint16_t classes = kClassNamed[byte(letter)];
  if (classes == 0) return c == letter;
  return ((kClassesOf[byte(c)] & classes) != 0) != ((kClassesOf[byte(letter)] & kUpper) != 0);
}

// Returns whether c is in the set [...] that ends in front of `end`.
bool is_in_set(char c, const char* set, const char* end) {
  const bool is_complement = set[1] == '^';
  const char* const last = end - 1;
  for (const char* at = set + (is_complement ? 2 : 1); at < last; ++at) {
    bool is_in = false;
    if (*at == '%') {
      is_in = is_in_class(c, *++at);
    } else if (at[1] == '-' && last - at > 2) {
      is_in = byte(at[0]) <= byte(c) && byte(c) <= byte(at[2]);
      at += 2;
    } else {
      is_in = *at == c;
    }
    if (is_in) return !is_complement;
  }
  return is_complement;
}

// Returns whether c matches the character class of an item, given without its quantifier.
inline bool stand_for(Bytes characters, char c) {
  switch (characters.front()) {
    case '.':
      return true;
    case '%':
      return is_in_class(c, characters[1]);
    case '[':
      return is_in_set(c, characters.data(), characters.data() + characters.size());
    default:
      return characters.front() == c;
  }
}

inline bool are_characters(const char* item) {
  if (*item > ')') [[likely]]
    return true;
  switch (*item) {
    case '\0':
    case '(':
    case ')':
      return false;
    case '$':
      return item[1] != '\0';
    case '%':
      return item[1] != 'b' && item[1] != 'f' && (item[1] < '0' || item[1] > '9');
    default:
      return true;
  }
}

}  // namespace

Matcher::Matcher(lua_State* lua, Bytes text, Bytes pattern)
    : lua_(lua), begin_(text.data()), end_(text.data() + text.size()), pattern_(pattern.data()) {
  choices_ = own_choices_.data();
  if (pattern.size() <= kOwnChoices) return;
  // Only ( ) * + - ? can create a choice. The comma is counted too, to keep the test short.
  const auto most = static_cast<std::size_t>(std::count_if(
      pattern.begin(), pattern.end(), [](char c) { return ('(' <= c && c <= '-') || c == '?'; }));
  if (most > kOwnChoices)
    choices_ = static_cast<Choice*>(lua_newuserdata(lua, most * sizeof(Choice)));
}

// A closing bracket in the first position is a member of the set.
const char* Matcher::end_of_set(const char* set) {
  const char* const first = set + (set[1] == '^' ? 2 : 1);
  const char* at = first;
  for (; *at != ']' || at == first; ++at) {
    if (*at == '%' && at[1] != '\0') ++at;
    if (*at == '\0') luaL_error(lua_, "malformed pattern (missing ']')");
  }
  count(at - set);
  return at + 1;
}

[[gnu::always_inline]] inline Bytes Matcher::characters_at(const char* item) {
  if (*item == '[') return {item, end_of_set(item)};
  if (*item != '%') return {item, 1};
  if (item[1] == '\0') luaL_error(lua_, "malformed pattern (ends with '%%')");
  return {item, 2};
}

// Returns the class of characters with which every match begins, or an empty view if it is unknown.
Bytes Matcher::first_characters() {
  const char* const item = pattern_ + (pattern_[0] == '(' ? 1 : 0);
  if (!are_characters(item)) return {};
  const Bytes characters = characters_at(item);
  const char next = *characters.end();
  return next == '*' || next == '?' || next == '-' ? Bytes() : characters;
}

// Most searches succeed within a few positions. After that, positions at which no match can begin
// are skipped quickly.
Bytes Matcher::find(const char* from, const char* last) {
  constexpr std::ptrdiff_t kSoon = 3;
  Bytes first;
  for (std::ptrdiff_t tries = 0; from <= last; ++from, ++tries) {
    if (tries == kSoon) first = first_characters();
    if (!first.empty()) from = skip(first, from, last, false);
    if (const char* const end = match(from); end != nullptr) return {from, end};
  }
  return {};
}

// Skips the characters that are in the set if `are_in` is true, and otherwise those that are not.
const char* Matcher::skip(Bytes characters, const char* from, const char* limit, bool are_in) {
  const auto skip_until = [&](const char* stop, auto is_in) {
    while (from < stop && is_in(*from) == are_in) ++from;
  };
  const auto size = static_cast<std::ptrdiff_t>(characters.size());
  const char* stop = nullptr;
  do {
    const char* const start = from;
    stop = from + std::min(limit - from, std::max<std::ptrdiff_t>(1, kStepsPerHook / size));
    if (characters.front() == '%') {
      skip_until(stop, [letter = characters[1]](char c) { return is_in_class(c, letter); });
    } else if (characters.front() == '[') {
      skip_until(stop, [set = characters.data(), end = characters.end()](char c) {
        return is_in_set(c, set, end);
      });
    } else if (characters.front() == '.') {
      if (are_in) from = stop;
    } else {
      skip_until(stop, [wanted = characters.front()](char c) { return c == wanted; });
    }
    count((from - start) * size);
  } while (from == stop && from < limit);
  return from;
}

// Matches greedily, and records a choice so that fewer characters can be tried later.
[[gnu::always_inline]] inline Matcher::Place Matcher::match_most(Place from, Bytes characters) {
  const char how = *characters.end();
  const char* const next = characters.end() + 1;
  if (from.text == end_ || !stand_for(characters, *from.text))
    return how == '+' ? Place{} : Place{from.text, next};
  const char* const most = how == '?' ? from.text + 1 : skip(characters, from.text + 1, end_, true);
  const char* const least = from.text + (how == '+' ? 1 : 0);
  if (most > least) *choices_end_++ = {Kind::fewer, 0, {most, next}, least};
  return {most, next};
}

[[gnu::always_inline]] inline Matcher::Place Matcher::match_characters(Place from) {
  const Bytes characters = characters_at(from.item);
  switch (*characters.end()) {
    case '*':
    case '+':
    case '?':
      return match_most(from, characters);
    case '-':
      *choices_end_++ = {Kind::more, 0, {from.text, characters.end() + 1}, from.item};
      return {from.text, characters.end() + 1};
    default:
      if (from.text == end_ || !stand_for(characters, *from.text)) return {};
      return {from.text + 1, characters.end()};
  }
}

Matcher::Place Matcher::match_other(Place from) {
  switch (*from.item) {
    case '(':
      return open_capture(from);
    case ')':
      return close_capture(from);
    case '$':
      return from.text == end_ ? Place{from.text, from.item + 1} : Place{};
    default:
      break;
  }
  if (from.item[1] == 'b') return match_balanced(from);
  return from.item[1] == 'f' ? match_frontier(from) : match_backreference(from);
}

// Backtracks to the most recent choice that has an alternative left.
[[gnu::always_inline]] inline Matcher::Place Matcher::backtrack() {
  for (; choices_end_ != choices_; --choices_end_) {
    Choice& choice = choices_end_[-1];
    if (choice.kind == Kind::fewer) {
      const Place next{choice.next.text - 1, choice.next.item};
      choice.next.text = next.text;
      if (next.text == choice.bound) --choices_end_;
      return next;
    }
    if (choice.kind == Kind::more) {
      const Bytes characters{choice.bound, choice.next.item - 1};
      count(static_cast<std::ptrdiff_t>(characters.size()));
      if (choice.next.text == end_ || !stand_for(characters, *choice.next.text)) continue;
      ++choice.next.text;
      return choice.next;
    }
    if (choice.kind == Kind::opened)
      --capture_count_;
    else
      captures_[static_cast<std::size_t>(choice.capture)].size = Capture::kOpen;
  }
  return {};
}

// Returns the end of the match that starts at `from`, or null if there is none.
const char* Matcher::match(const char* from) {
  capture_count_ = 0;
  choices_end_ = choices_;
  Place place{from, pattern_};
  const char* counted = pattern_;  // steps have been counted up to this item
  while (*place.item != '\0') {
    const Place next = are_characters(place.item) ? match_characters(place) : match_other(place);
    if (next.text != nullptr) {
      place = next;
      continue;
    }
    count(place.item - counted + 1);
    place = backtrack();
    if (place.text == nullptr) return nullptr;
    counted = place.item;
  }
  count(place.item - counted);
  return place.text;
}

// %bxy matches from an x to the y that balances it.
Matcher::Place Matcher::match_balanced(Place from) {
  const char open = from.item[2], close = open == '\0' ? '\0' : from.item[3];
  if (close == '\0') luaL_error(lua_, "unbalanced pattern");
  if (from.text == end_ || *from.text != open) return {};
  std::size_t depth = 1;
  std::ptrdiff_t uncounted = kStepsPerHook;
  for (const char* at = from.text + 1; at < end_; ++at) {
    if (--uncounted == 0) {
      count(kStepsPerHook);
      uncounted = kStepsPerHook;
    }
    if (*at == close) {
      if (--depth == 0) return {at + 1, from.item + 4};
    } else if (*at == open) {
      ++depth;
    }
  }
  count(kStepsPerHook - uncounted);
  return {};
}

// %f[set] matches where a run of the set begins. The text counts as surrounded by zero bytes.
Matcher::Place Matcher::match_frontier(Place from) {
  const char* const set = from.item + 2;
  if (*set != '[') luaL_error(lua_, "missing '[' after '%%f' in pattern");
  const char* const end = end_of_set(set);
  const char before = from.text == begin_ ? '\0' : from.text[-1];
  return !is_in_set(before, set, end) && is_in_set(*from.text, set, end) ? Place{from.text, end}
                                                                         : Place{};
}

// %1 matches the text of the first capture again, and likewise for the other digits.
Matcher::Place Matcher::match_backreference(Place from) {
  const int index = from.item[1] - '1';
  if (index < 0 || index >= capture_count_ ||
      captures_[static_cast<std::size_t>(index)].size == Capture::kOpen)
    luaL_error(lua_, "invalid capture index");
  const Capture& capture = captures_[static_cast<std::size_t>(index)];
  if (capture.size == Capture::kPosition || end_ - from.text < capture.size) return {};
  const auto size = static_cast<std::size_t>(capture.size);
  count(capture.size);
  const bool is_same = std::memcmp(from.text, capture.begin, size) == 0;
  return is_same ? Place{from.text + size, from.item + 2} : Place{};
}

Matcher::Place Matcher::open_capture(Place from) {
  if (capture_count_ == LUA_MAXCAPTURES) luaL_error(lua_, "too many captures");
  const bool is_position = from.item[1] == ')';
  captures_[static_cast<std::size_t>(capture_count_++)] = {
      from.text, is_position ? Capture::kPosition : Capture::kOpen};
  *choices_end_++ = {Kind::opened, 0, {}, nullptr};
  return {from.text, from.item + (is_position ? 2 : 1)};
}

Matcher::Place Matcher::close_capture(Place from) {
  int index = capture_count_ - 1;
  while (index >= 0 && captures_[static_cast<std::size_t>(index)].size != Capture::kOpen) --index;
  if (index < 0) luaL_error(lua_, "invalid pattern capture");
  Capture& capture = captures_[static_cast<std::size_t>(index)];
  capture.size = from.text - capture.begin;
  *choices_end_++ = {Kind::closed, index, {}, nullptr};
  return {from.text, from.item + 1};
}

void Matcher::push_capture(int index, Bytes whole) {
  if (index == 0 && capture_count_ == 0) {
    lua_pushlstring(lua_, whole.data(), whole.size());
    return;
  }
  if (index >= capture_count_) luaL_error(lua_, "invalid capture index");
  const Capture& capture = captures_[static_cast<std::size_t>(index)];
  if (capture.size == Capture::kOpen) luaL_error(lua_, "unfinished capture");
  if (capture.size == Capture::kPosition)
    lua_pushinteger(lua_, capture.begin - begin_ + 1);
  else
    lua_pushlstring(lua_, capture.begin, static_cast<std::size_t>(capture.size));
}

int Matcher::push_captures(Bytes whole) {
  if (capture_count_ > 1) luaL_checkstack(lua_, capture_count_, "too many captures");
  push_capture(0, whole);
  for (int i = 1; i < capture_count_; ++i) push_capture(i, whole);
  return std::max(capture_count_, 1);
}

}  // namespace banyan::scripts
