#include "scripts/libraries/legacy.h"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "scripts/libraries/text.h"

namespace banyan::scripts {
namespace {

constexpr int kLegacyIndex = -2;  // in Lua's registry, where references are positive

Bytes checked_text(lua_State* lua, int index) {
  std::size_t size = 0;
  const char* const text = luaL_checklstring(lua, index, &size);
  return {text, size};
}

// A directive of a format, such as "%-8.3s".
struct Directive {
  explicit Directive(Bytes whole) : text(whole) {
    const Bytes inner = text.substr(1, text.size() - 2);
    const std::size_t digits = std::min(inner.find_first_not_of("-+ #0"), inner.size());
    const std::size_t dot = std::min(inner.find('.'), inner.size());
    const auto number = [](Bytes part) {
      std::size_t value = 0;
      for (const char digit : part.substr(0, 2)) value = 10 * value + (digit & 0x0f);
      return value;
    };
    width = number(inner.substr(digits, dot - digits));
    if (dot < inner.size()) precision = number(inner.substr(dot + 1));
  }

  Bytes text;
  std::size_t width = 0;
  std::optional<std::size_t> precision;
};

void add_padded(Text& out, const Directive& directive, Bytes value) {
  const std::string blanks(directive.width - std::min(directive.width, value.size()), ' ');
  const bool is_left = directive.text.contains('-');
  out.add(is_left ? value : blanks);
  out.add(is_left ? blanks : value);
}

void add_quoted(Text& out, Bytes value) {
  out.add('"');
  for (std::size_t i = 0; i < value.size(); ++i) {
    const auto byte = static_cast<unsigned char>(value[i]);
    const bool has_digit_next = i + 1 < value.size() && value[i + 1] >= '0' && value[i + 1] <= '9';
    if (byte == '"' || byte == '\\' || byte == '\n') out.add('\\');
    if (byte == '\n' || (byte >= 0x20 && byte != 0x7f))
      out.add(value[i]);
    else
      out.add(fmt::format("\\{:0{}}", byte, has_digit_next ? 3 : 1));
  }
  out.add('"');
}

// Pushes what tostring() returns.
Bytes push_as_string(lua_State* lua, int index) {
  luaL_checkany(lua, index);
  if (lua_isstring(lua, index) != 0)
    lua_pushvalue(lua, index);
  else if (lua_isnil(lua, index))
    lua_pushliteral(lua, "nil");
  else if (lua_isboolean(lua, index))
    lua_pushstring(lua, lua_toboolean(lua, index) != 0 ? "true" : "false");
  else if (luaL_callmeta(lua, index, "__tostring") == 0)
    lua_pushfstring(lua, "%s: %p", luaL_typename(lua, index), lua_topointer(lua, index));
  return checked_text(lua, -1);
}

// LuaJIT rounds an exact half away from zero, and the C library to the even digit.
double push_half_outwards(double value, const Directive& directive) {
  constexpr int kAllDigits = 1100;  // no double has more after the point
  if (!std::isfinite(value)) return value;
  const char kind = to_lower(directive.text.back());
  std::size_t kept = directive.precision.value_or(6);
  if (kind == 'g' && kept > 0) --kept;
  const std::string exact = kind == 'f' ? fmt::format("{:.{}f}", value, kAllDigits)
                                        : fmt::format("{:.{}e}", value, kAllDigits);
  const Bytes rest = Bytes(exact).substr(0, exact.find('e')).substr(exact.find('.') + 1 + kept);
  const bool is_half = rest[0] == '5' && rest.find_first_not_of('0', 1) == Bytes::npos;
  return is_half ? std::nextafter(value, value * 2) : value;
}

void add_formatted(lua_State* lua, Text& out, const Directive& directive, int index) {
  const char kind = directive.text.back();
  if (kind == 'c')
    return add_padded(out, directive,
                      std::string(1, static_cast<char>(luaL_checkinteger(lua, index))));
  if (kind == 'q') {
    add_quoted(out, push_as_string(lua, index));
  } else if (kind == 's') {
    add_padded(out, directive,
               push_as_string(lua, index).substr(0, directive.precision.value_or(Bytes::npos)));
  } else {
    const double value = luaL_checknumber(lua, index);
    lua_pushvalue(lua, lua_upvalueindex(2));
    lua_pushlstring(lua, directive.text.data(), directive.text.size());
    lua_pushnumber(lua,
                   Bytes("eEfgG").contains(kind) ? push_half_outwards(value, directive) : value);
    lua_call(lua, 2, 1);
    out.add(checked_text(lua, -1));
  }
  lua_pop(lua, 1);
}

}  // namespace

void set_legacy_results(lua_State* lua, bool on) {
  lua_pushboolean(lua, static_cast<int>(on));
  lua_rawseti(lua, LUA_REGISTRYINDEX, kLegacyIndex);
}

bool has_legacy_results(lua_State* lua) {
  lua_rawgeti(lua, LUA_REGISTRYINDEX, kLegacyIndex);
  const bool is_on = lua_toboolean(lua, -1) != 0;
  lua_pop(lua, 1);
  return is_on;
}

int format_string(lua_State* lua) {
  if (!has_legacy_results(lua)) return call_original(lua, 2);
  Text out(lua);
  int index = 1;
  for (Bytes format = checked_text(lua, 1);;) {
    const std::size_t begin = format.find('%');
    out.add(format.substr(0, begin));
    if (begin == Bytes::npos) return out.result();
    const std::size_t last = format.find_first_not_of("-+ #0123456789.", begin + 1);
    if (last == Bytes::npos) return luaL_error(lua, "invalid option '%%' to 'format'");
    const Bytes directive = format.substr(begin, last + 1 - begin);
    directive == "%%" ? out.add('%') : add_formatted(lua, out, Directive(directive), ++index);
    format.remove_prefix(last + 1);
    call_hook(lua);
  }
}

int take_logarithm(lua_State* lua) {
  if (lua_isnoneornil(lua, 2) || !has_legacy_results(lua)) return call_original(lua, 2);
  lua_pushnumber(lua,
                 std::log2(luaL_checknumber(lua, 1)) * (1 / std::log2(luaL_checknumber(lua, 2))));
  return 1;
}

int push_sorted_keys(lua_State* lua) {
  luaL_checkstack(lua, 8, "sorting keys");
  // The strings stay valid, because the table holds them.
  struct Key {
    int kind;
    double number;
    Bytes text;
    int place;
  };
  std::vector<Key> keys;
  lua_newtable(lua);
  for (lua_pushnil(lua); lua_next(lua, -3) != 0;) {
    lua_pop(lua, 1);
    const int type = lua_type(lua, -1), place = static_cast<int>(keys.size()) + 1;
    keys.push_back(type == LUA_TNUMBER   ? Key{0, lua_tonumber(lua, -1), {}, place}
                   : type == LUA_TSTRING ? Key{1, 0, checked_text(lua, -1), place}
                                         : Key{2, 0, {}, place});
    lua_pushvalue(lua, -1);
    lua_rawseti(lua, -3, place);
  }
  std::ranges::sort(keys, {}, [](const Key& key) {
    return std::tuple(key.kind, key.number, key.text, key.place);
  });
  const int count = static_cast<int>(keys.size());
  lua_createtable(lua, count, 0);
  for (int i = 0; i < count; ++i) {
    lua_rawgeti(lua, -2, keys[static_cast<std::size_t>(i)].place);
    lua_rawseti(lua, -2, i + 1);
  }
  lua_remove(lua, -2);
  return count;
}

}  // namespace banyan::scripts
