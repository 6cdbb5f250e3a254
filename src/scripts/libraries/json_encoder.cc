#include "scripts/libraries/json_encoder.h"

#include <charconv>
#include <cmath>
#include <limits>
#include <utility>

#include "base/number.h"
#include "scripts/libraries/plain_bytes.h"

namespace banyan::scripts {
namespace {

bool needs_escape(unsigned char c) {
  return (c < 0x20) | (c == '"') | (c == '\\') | (c == '/') | (c == 0x7f);
}

// escape_json() writes at most kEscapeBytesMax bytes, and returns how many.
constexpr std::size_t kEscapeBytesMax = 6;
std::size_t escape_json(char* to, char c) {
  constexpr Bytes kRaw = "\"\\/\b\t\n\f\r", kLetters = "\"\\/btnfr", kDigits = "0123456789abcdef";
  *to++ = '\\';
  if (const std::size_t known = kRaw.find(c); known != Bytes::npos) {
    *to = kLetters[known];
    return 2;
  }
  to = std::copy_n("u00", 3, to);
  *to++ = kDigits[static_cast<unsigned char>(c) / 16];
  *to = kDigits[static_cast<unsigned char>(c) % 16];
  return kEscapeBytesMax;
}

bool is_marked_as_array(lua_State* lua) {
  if (luaL_getmetafield(lua, -1, kArrayMark) == 0) return false;
  const bool is_marked = lua_toboolean(lua, -1) != 0;
  lua_pop(lua, 1);
  return is_marked;
}

}  // namespace

void JsonEncoder::refuse(int type, const char* reason) {
  luaL_error(lua_, "Cannot serialise %s: %s", lua_typename(lua_, type), reason);
}

void JsonEncoder::value() {
  const int type = lua_type(lua_, -1);
  if (type == LUA_TSTRING) {
    std::size_t size = 0;
    const char* text = lua_tolstring(lua_, -1, &size);
    string({text, size});
  } else if (type == LUA_TNUMBER) {
    number(lua_tonumber(lua_, -1));
  } else if (type == LUA_TTABLE) {
    table();
  } else if (type == LUA_TBOOLEAN) {
    text_.add(lua_toboolean(lua_, -1) != 0 ? Bytes("true") : Bytes("false"));
  } else if (type == LUA_TNIL ||
             (type == LUA_TLIGHTUSERDATA && lua_touserdata(lua_, -1) == nullptr)) {
    text_.add("null");
  } else {
    refuse(type, "type not supported");
  }
}

void JsonEncoder::table() {
  ++depth_;
  if (depth_ > options_.encode_max_depth || lua_checkstack(lua_, 3) == 0)
    luaL_error(lua_, "Cannot serialise, excessive nesting (%d)", depth_);
  call_hook(lua_);  // tables that refer to each other twice take exponential time
  if (is_marked_as_array(lua_)) {
    array(static_cast<int>(lua_objlen(lua_, -1)));
  } else if (const int length = array_length(); length > 0) {
    array(length);
  } else {
    object();
  }
  --depth_;
}

int JsonEncoder::array_length() {
  double last = 0, count = 0;
  lua_pushnil(lua_);
  while (lua_next(lua_, -2) != 0) {
    lua_pop(lua_, 1);
    const double key = lua_type(lua_, -1) == LUA_TNUMBER ? lua_tonumber(lua_, -1) : 0;
    if (key < 1 || key > std::numeric_limits<int>::max() || std::floor(key) != key) {
      lua_pop(lua_, 1);
      return 0;
    }
    last = std::max(last, key);
    ++count;
  }
  const bool is_sparse = options_.encode_sparse_ratio > 0 &&
                         last > count * options_.encode_sparse_ratio &&
                         last > options_.encode_sparse_safe;
  if (is_sparse && options_.encode_sparse_convert == 0)
    refuse(LUA_TTABLE, "excessively sparse array");
  if (is_sparse) return 0;
  text_.check_fits(static_cast<std::size_t>(last - count) * Bytes("null,").size());
  return static_cast<int>(last);
}

void JsonEncoder::array(int length) {
  text_.add('[');
  for (int i = 0; i < length;) {
    if (i > 0) text_.add(',');
    lua_rawgeti(lua_, -1, ++i);
    value();
    lua_pop(lua_, 1);
  }
  text_.add(']');
}

void JsonEncoder::object() {
  text_.add('{');
  bool is_first = true;
  for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; lua_pop(lua_, 1)) {
    if (!std::exchange(is_first, false)) text_.add(',');
    if (const int type = lua_type(lua_, -2); type == LUA_TNUMBER) {
      text_.add('"');
      number(lua_tonumber(lua_, -2));
      text_.add('"');
    } else if (type == LUA_TSTRING) {
      string({lua_tostring(lua_, -2), lua_objlen(lua_, -2)});
    } else {
      refuse(type, "table key must be a number or string");
    }
    text_.add(':');
    value();
  }
  text_.add('}');
}

void JsonEncoder::number(double value) {
  if (!std::isfinite(value)) return invalid_number(value);
  constexpr int kPrecisionMax = 14;
  constexpr double kIntegersEnd = 1e14;  // larger numbers are written with an exponent
  char* to = text_.space(kDoubleTextMax);
  if (options_.encode_number_precision == kPrecisionMax && std::abs(value) < kIntegersEnd) {
    const auto integer = static_cast<std::int64_t>(value);
    if (static_cast<double>(integer) == value && (integer != 0 || !std::signbit(value)))
      return text_.added(write_int(to, integer));
  }
  const auto written = std::to_chars(to, to + kDoubleTextMax, value, std::chars_format::general,
                                     options_.encode_number_precision);
  text_.added(static_cast<std::size_t>(written.ptr - to));
}

void JsonEncoder::invalid_number(double value) {
  if (options_.encode_invalid_numbers == 0) refuse(LUA_TNUMBER, "must not be NaN or Inf");
  if (options_.encode_invalid_numbers == 2) return text_.add("null");
  if (std::isnan(value)) return text_.add("nan");
  text_.add(value < 0 ? "-inf" : "inf");
}

void JsonEncoder::string(Bytes value) {
  text_.add('"');
  for (;;) {
    const std::size_t plain = count_plain_bytes(value, needs_escape);
    text_.add(value.substr(0, plain));
    if (plain == value.size()) break;
    text_.added(escape_json(text_.space(kEscapeBytesMax), value[plain]));
    value.remove_prefix(plain + 1);
  }
  text_.add('"');
}

}  // namespace banyan::scripts
