// Implements find, match, gmatch and gsub of Lua's `string` library.
#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>

#include "scripts/libraries/libraries.h"
#include "scripts/libraries/pattern.h"
#include "scripts/libraries/text.h"

namespace banyan::scripts {
namespace {

Bytes string_argument(lua_State* lua, int index) {
  std::size_t size = 0;
  const char* const text = luaL_checklstring(lua, index, &size);
  return {text, size};
}

// An anchored pattern can match only at the first position.
bool take_anchor(Bytes& pattern) {
  const bool is_anchored = pattern.starts_with('^');
  pattern.remove_prefix(is_anchored ? 1 : 0);
  return is_anchored;
}

constexpr auto kIsSpecial = [] {
  std::array<bool, 256> is_special{};
  for (const char c : Bytes("^$*+?.([%-")) is_special[static_cast<std::uint8_t>(c)] = true;
  return is_special;
}();

// Returns whether the pattern has no special characters before its first zero byte.
bool is_plain(Bytes pattern) {
  const char* at = pattern.data();
  while (*at != '\0' && !kIsSpecial[static_cast<std::uint8_t>(*at)]) ++at;
  return *at == '\0';
}

// Returns the offset at which a search begins. Lua counts from 1, and negative values from the end.
std::size_t start_of(lua_Integer position, Bytes text) {
  const auto size = static_cast<lua_Integer>(text.size());
  if (position < 0) position += size + 1;
  return static_cast<std::size_t>(std::clamp<lua_Integer>(position, 1, size + 1) - 1);
}

// Pushes the start and end positions of a match.
void push_range(lua_State* lua, std::size_t begin, std::size_t size) {
  lua_pushinteger(lua, static_cast<lua_Integer>(begin + 1));
  lua_pushinteger(lua, static_cast<lua_Integer>(begin + size));
}

int push_nothing(lua_State* lua) {
  lua_pushnil(lua);
  return 1;
}

// A naive search for a long string could take very long, so memmem() is used, which preprocesses
// it.
std::size_t find_plain(Bytes text, Bytes wanted, std::size_t start) {
  constexpr std::size_t kLong = 64;
  if (wanted.size() < kLong) return text.find(wanted, start);
  const void* const found =
      memmem(text.data() + start, text.size() - start, wanted.data(), wanted.size());
  return found == nullptr ? Bytes::npos
                          : static_cast<std::size_t>(static_cast<const char*>(found) - text.data());
}

// Pushes the first match from `start` on.
int search(lua_State* lua, Bytes text, Bytes pattern, std::size_t start, bool is_find) {
  const bool is_anchored = take_anchor(pattern);
  Matcher matcher(lua, text, pattern);
  const char* const from = text.data() + start;
  const Bytes whole = matcher.find(from, is_anchored ? from : text.data() + text.size());
  if (whole.data() == nullptr) return push_nothing(lua);
  if (!is_find) return matcher.push_captures(whole);
  push_range(lua, static_cast<std::size_t>(whole.data() - text.data()), whole.size());
  return matcher.capture_count() == 0 ? 2 : 2 + matcher.push_captures(whole);
}

int find(lua_State* lua) {
  const Bytes text = string_argument(lua, 1), pattern = string_argument(lua, 2);
  const std::size_t start = start_of(luaL_optinteger(lua, 3, 1), text);
  if (!is_plain(pattern) && lua_toboolean(lua, 4) == 0)
    return search(lua, text, pattern, start, true);
  const std::size_t found = find_plain(text, pattern, start);
  if (found == Bytes::npos) return push_nothing(lua);
  push_range(lua, found, pattern.size());
  return 2;
}

int match(lua_State* lua) {
  const Bytes text = string_argument(lua, 1), pattern = string_argument(lua, 2);
  return search(lua, text, pattern, start_of(luaL_optinteger(lua, 3, 1), text), false);
}

// The text that gmatch() has not searched yet. Its iterator also keeps the strings alive.
struct Rest {
  Bytes text, pattern;
  const char* from;
};

int next_match(lua_State* lua) {
  Rest& rest = *static_cast<Rest*>(lua_touserdata(lua, lua_upvalueindex(1)));
  Matcher matcher(lua, rest.text, rest.pattern);
  const Bytes whole = matcher.find(rest.from, rest.text.data() + rest.text.size());
  if (whole.data() == nullptr) return 0;
  rest.from = whole.end() + (whole.empty() ? 1 : 0);
  return matcher.push_captures(whole);
}

int match_all(lua_State* lua) {
  const Bytes text = string_argument(lua, 1), pattern = string_argument(lua, 2);
  *static_cast<Rest*>(lua_newuserdata(lua, sizeof(Rest))) = {text, pattern, text.data()};
  lua_insert(lua, 1);
  lua_settop(lua, 3);
  lua_pushcclosure(lua, next_match, 3);
  return 1;
}

// The third argument of gsub(), which determines what replaces a match.
class Replacement {
 public:
  explicit Replacement(lua_State* lua) : lua_(lua), type_(lua_type(lua, kIndex)) {}

  // This runs after the other arguments are checked, in the same order as in Lua's own function.
  void check() {
    if (type_ == LUA_TSTRING || type_ == LUA_TNUMBER) {
      text_ = string_argument(lua_, kIndex);
      is_plain_ = text_.find('%') == Bytes::npos;
    } else {
      luaL_argcheck(lua_, type_ == LUA_TFUNCTION || type_ == LUA_TTABLE, kIndex,
                    "string/function/table expected");
    }
  }

  void add(Text& result, Matcher& matcher, Bytes match) const {
    if (is_plain_) return result.add(text_);
    if (type_ == LUA_TSTRING || type_ == LUA_TNUMBER) return add_text(result, matcher, match);
    if (type_ == LUA_TTABLE) {
      matcher.push_capture(0, match);
      lua_gettable(lua_, kIndex);
    } else {
      lua_pushvalue(lua_, kIndex);
      lua_call(lua_, matcher.push_captures(match), 1);
    }
    if (lua_toboolean(lua_, -1) == 0) {
      lua_pop(lua_, 1);
      result.add(match);
      return;
    }
    if (lua_isstring(lua_, -1) == 0)
      luaL_error(lua_, "invalid replacement value (a %s)", luaL_typename(lua_, -1));
    add_top(result);
  }

 private:
  static constexpr int kIndex = 3;

  void add_top(Text& result) const {
    result.add(string_argument(lua_, -1));
    lua_pop(lua_, 1);
  }

  // %1 stands for a capture and %0 for the match. In front of any other character, % is dropped.
  void add_text(Text& result, Matcher& matcher, Bytes match) const {
    Bytes rest = text_;
    while (true) {
      const std::size_t plain = std::min(rest.find('%'), rest.size());
      result.add(rest.substr(0, plain));
      if (plain == rest.size()) return;
      const char which = rest.data()[plain + 1];  // a zero byte if % is the last character
      if (which == '0') {
        result.add(match);
      } else if (which >= '1' && which <= '9') {
        matcher.push_capture(which - '1', match);
        add_top(result);
      } else {
        result.add(which);
      }
      rest.remove_prefix(std::min(plain + 2, rest.size()));
    }
  }

  lua_State* lua_;
  int type_;
  Bytes text_;
  bool is_plain_ = false;  // the replacement text contains no %
};

int replace_matches(lua_State* lua) {
  const Bytes text = string_argument(lua, 1);
  Bytes pattern = string_argument(lua, 2);
  Replacement replacement(lua);
  const auto size = static_cast<lua_Integer>(text.size());
  const int count_max = static_cast<int>(luaL_optinteger(lua, 4, size + 1));
  replacement.check();
  const bool is_anchored = take_anchor(pattern);
  Matcher matcher(lua, text, pattern);
  Text result(lua);
  const char* const text_end = text.data() + text.size();
  const char* copied = text.data();
  const char* from = copied;
  int count = 0;
  while (count < count_max && from <= text_end) {
    const Bytes whole = matcher.find(from, is_anchored ? from : text_end);
    if (whole.data() == nullptr) break;
    ++count;
    result.add(Bytes(copied, whole.data()));
    replacement.add(result, matcher, whole);
    copied = whole.end();
    from = copied + (whole.empty() ? 1 : 0);
    if (is_anchored) break;
  }
  result.add(Bytes(copied, text_end));
  (void)result.result();
  lua_pushinteger(lua, count);
  return 2;
}

}  // namespace

void replace_search(lua_State* lua) {
  constexpr luaL_Reg kFunctions[] = {
      {"find", find},       {"match", match},          {"gmatch", match_all},
      {"gfind", match_all}, {"gsub", replace_matches}, {nullptr, nullptr}};
  luaL_register(lua, nullptr, kFunctions);
}

}  // namespace banyan::scripts
