#include "scripts/values.h"

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <limits>

#include "base/check.h"
#include "base/number.h"
#include "scripts/run_state.h"

namespace banyan::scripts {
namespace {

constexpr int kDepthMax = 2000;
constexpr std::size_t kEffortOfValue = 64;

Bytes take_line(Bytes& replies) {
  const std::size_t end = replies.find("\r\n");
  CHECK(end != Bytes::npos);
  const Bytes line = replies.substr(0, end);
  replies.remove_prefix(end + 2);
  return line;
}

std::int64_t to_count(Bytes text) {
  std::int64_t value = 0;
  const auto result = std::from_chars(text.data(), text.data() + text.size(), value);
  CHECK(result.ec == std::errc());
  return value;
}

Bytes take_bulk(Bytes& replies, std::int64_t size) {
  const Bytes text = replies.substr(0, static_cast<std::size_t>(size));
  replies.remove_prefix(text.size() + 2);
  return text;
}

void push_text(lua_State* lua, Bytes text) { lua_pushlstring(lua, text.data(), text.size()); }

// Replaces the value on the top of the stack with {name = value}.
void wrap(lua_State* lua, const char* name) {
  lua_createtable(lua, 0, 1);
  lua_insert(lua, -2);
  lua_setfield(lua, -2, name);
}

void push_array(lua_State* lua, Bytes& replies, std::int64_t count) {
  const bool may_have_nils = state_of(lua).protocol == resp::Protocol::resp3;
  push_list_for(lua, may_have_nils ? 0 : static_cast<std::size_t>(count));
  for (int i = 1; i <= count; ++i) {
    push_reply(lua, replies);
    lua_rawseti(lua, -2, i);
  }
}

void push_map(lua_State* lua, Bytes& replies, std::int64_t pairs) {
  lua_newtable(lua);
  for (std::int64_t i = 0; i < pairs; ++i) {
    push_reply(lua, replies);
    push_reply(lua, replies);
    lua_rawset(lua, -3);
  }
  wrap(lua, "map");
}

void push_set(lua_State* lua, Bytes& replies, std::int64_t count) {
  lua_newtable(lua);
  for (std::int64_t i = 0; i < count; ++i) {
    push_reply(lua, replies);
    lua_pushboolean(lua, 1);
    lua_rawset(lua, -3);
  }
  wrap(lua, "set");
}

void push_verbatim(lua_State* lua, Bytes text) {
  lua_createtable(lua, 0, 2);
  push_text(lua, text.substr(4));
  lua_setfield(lua, -2, "string");
  push_text(lua, text.substr(0, 3));
  lua_setfield(lua, -2, "format");
  wrap(lua, "verbatim_string");
}

double to_double(Bytes text) {
  const auto value = parse_double(text);
  return value ? *value : std::numeric_limits<double>::quiet_NaN();
}

}  // namespace

void push_list_for(lua_State* lua, std::size_t count) {
  constexpr std::size_t kRoomMax = std::size_t{1} << 26;  // Lua's limit for arrays
  lua_createtable(lua, count == 0 ? 0 : static_cast<int>(std::bit_ceil(std::min(count, kRoomMax))),
                  0);
}

void push_reply(lua_State* lua, Bytes& replies) {
  luaL_checkstack(lua, 6, "the reply is nested too deeply");
  const char type = replies.front();
  const Bytes line = take_line(replies).substr(1);
  switch (type) {
    case '$':
      if (line[0] == '-') return lua_pushboolean(lua, 0);
      return push_text(lua, take_bulk(replies, to_count(line)));
    case ':':
      return lua_pushnumber(lua, static_cast<double>(to_count(line)));
    case '+':
      push_text(lua, line);
      return wrap(lua, "ok");
    case '-':
      return push_error(lua, line, true);
    case '*':
      if (line[0] == '-') return lua_pushboolean(lua, 0);
      return push_array(lua, replies, to_count(line));
    case '%':
      return push_map(lua, replies, to_count(line));
    case '~':
      return push_set(lua, replies, to_count(line));
    case '_':
      return lua_pushnil(lua);
    case '#':
      return lua_pushboolean(lua, line == "t" ? 1 : 0);
    case ',':
      lua_pushnumber(lua, to_double(line));
      return wrap(lua, "double");
    case '(':
      push_text(lua, line);
      return wrap(lua, "big_number");
    case '=':
      return push_verbatim(lua, take_bulk(replies, to_count(line)));
    case '|':  // scripts do not see the attributes of a reply
      for (std::int64_t i = 2 * to_count(line); i > 0; --i) {
        push_reply(lua, replies);
        lua_pop(lua, 1);
      }
      return push_reply(lua, replies);
    default:
      CHECK(false);
  }
}

void push_error(lua_State* lua, Bytes line, bool is_counted) {
  lua_newtable(lua);
  if (line.find(' ') == Bytes::npos) {
    lua_pushlstring(lua, "ERR ", 4);
    push_text(lua, line);
    lua_concat(lua, 2);
  } else {
    push_text(lua, line);
  }
  lua_setfield(lua, -2, "err");
  if (!is_counted) return;
  lua_pushboolean(lua, 1);
  lua_setfield(lua, -2, "ignore_error_stats_update");
}

int raise_error(lua_State* lua, Bytes text) {
  push_error(lua, std::string("ERR ").append(text), false);
  return lua_error(lua);
}

void push_raw_field(lua_State* lua, const char* name) {
  lua_pushstring(lua, name);
  lua_rawget(lua, -2);
}

bool is_counted_error(lua_State* lua) {
  push_raw_field(lua, "ignore_error_stats_update");
  const bool is_counted = lua_toboolean(lua, -1) != 0;
  lua_pop(lua, 1);
  return is_counted;
}

Bytes number_text(double number, std::span<char, 48> room) {
  constexpr double kWholeMax = 9007199254740992;  // 2^53
  if (std::abs(number) < kWholeMax && number == std::trunc(number))
    return {room.data(), write_int(room.data(), static_cast<std::int64_t>(number))};
  return {room.data(), write_double(room.data(), number)};
}

namespace {

// Converts as common processors do, so a value that does not fit becomes the smallest integer.
std::int64_t to_integer(double number) {
  constexpr double kLimit = 9223372036854775808.0;  // 2^63
  if (!(number >= -kLimit && number < kLimit)) return std::numeric_limits<std::int64_t>::min();
  return static_cast<std::int64_t>(number);
}

class ValueWriter {
 public:
  ValueWriter(lua_State* lua, resp::ReplyWriter& reply, bool knows_resp3, std::size_t effort_max)
      : lua_(lua), reply_(reply), knows_resp3_(knows_resp3), effort_max_(effort_max) {}

  // Writes the value on the top of the stack, and pops it.
  void write(int depth) {
    effort_ += kEffortOfValue;
    if (depth > kDepthMax || lua_checkstack(lua_, 8) == 0) {
      reply_.error("ERR reached lua stack limit");
    } else if (!is_too_large()) {
      write_any(depth);
    }
    lua_pop(lua_, 1);
  }
  bool is_too_large() const { return effort_ > effort_max_; }
  Written take_result() { return std::move(result_); }

 private:
  void write_any(int depth) {
    switch (lua_type(lua_, -1)) {
      case LUA_TSTRING:
        return reply_.bulk(text(-1));
      case LUA_TNUMBER:
        return reply_.integer(to_integer(lua_tonumber(lua_, -1)));
      case LUA_TBOOLEAN:
        return write_boolean(lua_toboolean(lua_, -1) != 0);
      case LUA_TTABLE:
        return write_table(depth);
      default:
        return reply_.null();
    }
  }

  void write_boolean(bool value) {
    if (knows_resp3_) return reply_.boolean(value);
    value ? reply_.integer(1) : reply_.null();
  }

  Bytes text(int index) {
    std::size_t size = 0;
    const char* const data = lua_tolstring(lua_, index, &size);
    effort_ += size;
    return {data, size};
  }

  // Whether the table has a field of this type, which is then on the top of the stack.
  bool get(const char* name, int type) {
    push_raw_field(lua_, name);
    if (lua_type(lua_, -1) == type) return true;
    lua_pop(lua_, 1);
    return false;
  }

  void write_table(int depth) {
    if (!write_marked(depth)) write_array(depth);
  }

  // Writes the special tables that represent reply types which Lua does not have.
  bool write_marked(int depth) {
    if (get("err", LUA_TSTRING)) {
      const std::string line(text(-1));
      lua_pop(lua_, 1);
      reply_.error(line);
      result_.is_error |= depth == 0;
      if (!is_counted_error(lua_)) result_.new_error = line;
      return true;
    }
    if (get("ok", LUA_TSTRING)) {
      reply_.simple(text(-1));
    } else if (get("double", LUA_TNUMBER)) {
      reply_.real(lua_tonumber(lua_, -1));
    } else if (get("big_number", LUA_TSTRING)) {
      std::string digits(text(-1));
      std::ranges::replace_if(digits, [](char c) { return c == '\r' || c == '\n'; }, ' ');
      reply_.big_number(digits);
    } else if (get("verbatim_string", LUA_TTABLE)) {
      if (write_verbatim()) {
        lua_pop(lua_, 1);
        return true;
      }
      lua_pop(lua_, 1);
      return write_collection(depth);
    } else {
      return write_collection(depth);
    }
    lua_pop(lua_, 1);
    return true;
  }

  bool write_verbatim() {
    if (!get("format", LUA_TSTRING)) return false;
    const std::string format(text(-1));
    lua_pop(lua_, 1);
    if (!get("string", LUA_TSTRING)) return false;
    reply_.verbatim((format + "   ").substr(0, 3), text(-1));
    lua_pop(lua_, 1);
    return true;
  }

  bool write_collection(int depth) {
    const bool is_map = get("map", LUA_TTABLE);
    if (!is_map && !get("set", LUA_TTABLE)) return false;
    const auto header = is_map ? reply_.begin_map() : reply_.begin_set();
    std::size_t count = 0;
    lua_pushnil(lua_);
    for (; lua_next(lua_, -2) != 0; ++count) {
      lua_pushvalue(lua_, -2);
      write(depth + 1);
      is_map ? write(depth + 1) : lua_pop(lua_, 1);
    }
    is_map ? reply_.end_map(header, count) : reply_.end_set(header, count);
    lua_pop(lua_, 1);
    return true;
  }

  void write_array(int depth) {
    const auto header = reply_.begin_array();
    int count = 0;
    while (true) {
      lua_rawgeti(lua_, -1, count + 1);
      if (lua_isnil(lua_, -1)) break;
      write(depth + 1);
      ++count;
    }
    lua_pop(lua_, 1);
    reply_.end_array(header, static_cast<std::size_t>(count));
  }

  lua_State* lua_;
  resp::ReplyWriter& reply_;
  bool knows_resp3_;
  std::size_t effort_max_, effort_ = 0;
  Written result_;
};

}  // namespace

Written write_value(lua_State* lua, resp::ReplyWriter& reply, bool knows_resp3,
                    std::size_t effort_max) {
  const resp::Output::Mark mark = reply.output().mark();
  ValueWriter writer(lua, reply, knows_resp3, effort_max);
  writer.write(0);
  if (!writer.is_too_large()) return writer.take_result();
  constexpr Bytes kTooLarge = "ERR the reply of the script is too large";
  reply.output().rollback(mark);
  reply.error(kTooLarge);
  return {.is_error = true, .new_error = std::string(kTooLarge)};
}

}  // namespace banyan::scripts
