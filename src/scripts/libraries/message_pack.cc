// cmsgpack: converts Lua values to and from MessagePack.
#include <bit>
#include <cmath>
#include <limits>

#include "scripts/libraries/libraries.h"
#include "scripts/libraries/text.h"

namespace banyan::scripts {
namespace {

constexpr int kNestingMax = 16;  // for packing; tables that are nested deeper become nil

// The first byte of each kind of value. A short value has its size or its value in the low bits.
struct Tag {
  enum Value : std::uint8_t {
    short_map = 0x80,
    short_array = 0x90,
    short_string = 0xa0,
    nil = 0xc0,
    no = 0xc2,
    yes = 0xc3,
    float32 = 0xca,
    float64 = 0xcb,
    uint8 = 0xcc,
    uint16 = 0xcd,
    uint32 = 0xce,
    uint64 = 0xcf,
    int8 = 0xd0,
    int16 = 0xd1,
    int32 = 0xd2,
    int64 = 0xd3,
    string8 = 0xd9,
    string16 = 0xda,
    string32 = 0xdb,
    array16 = 0xdc,
    array32 = 0xdd,
    map16 = 0xde,
    map32 = 0xdf,
    short_negative = 0xe0
  };
};

class MessagePacker {
 public:
  MessagePacker(lua_State* lua, Text& text) : lua_(lua), text_(text) {}

  // Packs the value on the top of the stack.
  void value() {
    const int type = lua_type(lua_, -1);
    if (type == LUA_TSTRING) {
      string();
    } else if (type == LUA_TNUMBER) {
      number(lua_tonumber(lua_, -1));
    } else if (type == LUA_TBOOLEAN) {
      byte(lua_toboolean(lua_, -1) != 0 ? Tag::yes : Tag::no);
    } else if (type == LUA_TTABLE && depth_ < kNestingMax) {
      ++depth_;
      table();
      --depth_;
    } else {
      byte(Tag::nil);
    }
  }

 private:
  void byte(unsigned value) { text_.add(static_cast<char>(value)); }

  template <class T>
  void tagged(Tag::Value tag, T value) {
    char* to = text_.space(1 + sizeof value);
    *to = static_cast<char>(tag);
    store_to(to + 1, std::byteswap(value));
    text_.added(1 + sizeof value);
  }

  void number(double value) {
    if (value >= -0x1p63 && value < 0x1p63 && std::trunc(value) == value)
      return integer(static_cast<std::int64_t>(value));
    if (static_cast<double>(static_cast<float>(value)) == value)
      return tagged(Tag::float32, std::bit_cast<std::uint32_t>(static_cast<float>(value)));
    tagged(Tag::float64, std::bit_cast<std::uint64_t>(value));
  }

  void integer(std::int64_t value) {
    if (value >= -32 && value < 128) return byte(static_cast<std::uint8_t>(value));
    if (value >= 0) {
      if (value <= 0xff) return tagged(Tag::uint8, static_cast<std::uint8_t>(value));
      if (value <= 0xffff) return tagged(Tag::uint16, static_cast<std::uint16_t>(value));
      if (value <= 0xffff'ffff) return tagged(Tag::uint32, static_cast<std::uint32_t>(value));
      return tagged(Tag::uint64, value);
    }
    if (value >= -0x80) return tagged(Tag::int8, static_cast<std::int8_t>(value));
    if (value >= -0x8000) return tagged(Tag::int16, static_cast<std::int16_t>(value));
    if (value >= -0x8000'0000LL) return tagged(Tag::int32, static_cast<std::int32_t>(value));
    tagged(Tag::int64, value);
  }

  void string() {
    std::size_t size = 0;
    const char* text = lua_tolstring(lua_, -1, &size);
    if (size < 32) {
      byte(Tag::short_string | static_cast<unsigned>(size));
    } else if (size <= 0xff) {
      tagged(Tag::string8, static_cast<std::uint8_t>(size));
    } else {
      count(size, Tag::string16, Tag::string32);
    }
    text_.add(Bytes(text, size));
  }

  void count(std::size_t size, Tag::Value tag16, Tag::Value tag32) {
    if (size <= 0xffff) {
      tagged(tag16, static_cast<std::uint16_t>(size));
    } else {
      tagged(tag32, static_cast<std::uint32_t>(size));
    }
  }

  void table() {
    luaL_checkstack(lua_, 4, "table to pack");
    call_hook(lua_);
    if (const int length = array_length(); length >= 0) {
      array(length);
    } else {
      map();
    }
  }

  // Returns -1 if the table is not an array, that is, if its keys are not exactly 1 to N.
  int array_length() {
    double last = 0, keys = 0;
    lua_pushnil(lua_);
    while (lua_next(lua_, -2) != 0) {
      lua_pop(lua_, 1);
      const double key = lua_type(lua_, -1) == LUA_TNUMBER ? lua_tonumber(lua_, -1) : 0;
      if (key < 1 || key > std::numeric_limits<int>::max() || std::trunc(key) != key) {
        lua_pop(lua_, 1);
        return -1;
      }
      last = std::max(last, key);
      ++keys;
    }
    return last == keys ? static_cast<int>(last) : -1;
  }

  void array(int length) {
    if (length < 16) {
      byte(Tag::short_array | static_cast<unsigned>(length));
    } else {
      count(static_cast<std::size_t>(length), Tag::array16, Tag::array32);
    }
    for (int i = 1; i <= length; ++i) {
      lua_rawgeti(lua_, -1, i);
      value();
      lua_pop(lua_, 1);
    }
  }

  void map() {
    std::size_t size = 0;
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; lua_pop(lua_, 1)) ++size;
    if (size < 16) {
      byte(Tag::short_map | static_cast<unsigned>(size));
    } else {
      count(size, Tag::map16, Tag::map32);
    }
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; lua_pop(lua_, 1)) {
      lua_pushvalue(lua_, -2);
      value();
      lua_pop(lua_, 1);
      value();
    }
  }

  lua_State* lua_;
  Text& text_;
  int depth_ = 0;
};

class MessageUnpacker {
 public:
  // `bytes` must belong to an argument of the Lua function, so that Lua keeps them alive.
  MessageUnpacker(lua_State* lua, Bytes bytes) : lua_(lua), left_(bytes) {}

  Bytes left() const { return left_; }

  // Pushes the next value.
  void value() {
    const auto tag = take<std::uint8_t>();
    luaL_checkstack(lua_, 1,
                    "too many return values at once; use unpack_one or unpack_limit instead.");
    if (tag < Tag::short_map) return number(tag);
    if (tag >= Tag::short_negative) return number(static_cast<std::int8_t>(tag));
    if (tag < Tag::short_array) return map(tag & 0xf);
    if (tag < Tag::short_string) return array(tag & 0xf);
    if (tag < Tag::nil) return string(tag & 0x1f);
    long_value(tag);
  }

 private:
  void need(std::size_t size) {
    if (left_.size() < size) luaL_error(lua_, "Missing bytes in input.");
  }

  template <class T>
  T take() {
    need(sizeof(T));
    const T value = std::byteswap(load<T>(left_.data()));
    left_.remove_prefix(sizeof(T));
    return value;
  }

  template <class T>
  void number(T value) {
    lua_pushnumber(lua_, static_cast<double>(value));
  }

  void long_value(std::uint8_t tag) {
    switch (tag) {
      case Tag::nil:
        return lua_pushnil(lua_);
      case Tag::no:
        return lua_pushboolean(lua_, 0);
      case Tag::yes:
        return lua_pushboolean(lua_, 1);
      case Tag::float32:
        return number(std::bit_cast<float>(take<std::uint32_t>()));
      case Tag::float64:
        return number(std::bit_cast<double>(take<std::uint64_t>()));
      case Tag::uint8:
        return number(take<std::uint8_t>());
      case Tag::uint16:
        return number(take<std::uint16_t>());
      case Tag::uint32:
        return number(take<std::uint32_t>());
      case Tag::uint64:  // values from 2^63 upwards become negative, as in Redis
      case Tag::int64:
        return number(take<std::int64_t>());
      case Tag::int8:
        return number(take<std::int8_t>());
      case Tag::int16:
        return number(take<std::int16_t>());
      case Tag::int32:
        return number(take<std::int32_t>());
      case Tag::string8:
        return string(take<std::uint8_t>());
      case Tag::string16:
        return string(take<std::uint16_t>());
      case Tag::string32:
        return string(take<std::uint32_t>());
      case Tag::array16:
        return array(take<std::uint16_t>());
      case Tag::array32:
        return array(take<std::uint32_t>());
      case Tag::map16:
        return map(take<std::uint16_t>());
      case Tag::map32:
        return map(take<std::uint32_t>());
      default:
        luaL_error(lua_, "Bad data format in input.");
    }
  }

  void string(std::size_t size) {
    need(size);
    lua_pushlstring(lua_, left_.data(), size);
    left_.remove_prefix(size);
  }

  void array(std::uint32_t size) {
    lua_newtable(lua_);
    luaL_checkstack(lua_, 1, "in function mp_decode_to_lua_array");
    // Redis keeps the index in this stack slot, so using one too gives the same nesting limit.
    lua_pushnil(lua_);
    for (std::uint32_t i = 1; size > 0; --size, ++i) {
      value();
      lua_rawseti(lua_, -3, static_cast<int>(i));
    }
    lua_pop(lua_, 1);
  }

  void map(std::uint32_t size) {
    lua_newtable(lua_);
    for (; size > 0; --size) {
      value();
      value();
      lua_rawset(lua_, -3);
    }
  }

  lua_State* lua_;
  Bytes left_;
};

int pack_messages(lua_State* lua) {
  const int count = lua_gettop(lua);
  if (count == 0) return luaL_argerror(lua, 0, "MessagePack pack needs input.");
  if (lua_checkstack(lua, count) == 0)
    return luaL_argerror(lua, 0, "Too many arguments for MessagePack pack.");
  Text text(lua);
  MessagePacker packer(lua, text);
  for (int i = 1; i <= count; ++i) {
    lua_pushvalue(lua, i);
    packer.value();
    lua_pop(lua, 1);
  }
  return text.result();
}

// If `limit` and `offset` are 0, returns all values. Otherwise returns the next offset, which is -1
// at the end, and up to `limit` values.
int unpack_from(lua_State* lua, lua_Integer limit, lua_Integer offset) {
  std::size_t size = 0;
  const char* text = luaL_checklstring(lua, 1, &size);
  if (offset < 0 || limit < 0)
    return luaL_error(lua, "Invalid request to unpack with offset of %d and limit of %d.",
                      static_cast<int>(offset), static_cast<int>(size));
  const auto begin = static_cast<std::size_t>(offset);
  if (begin > size)
    return luaL_error(lua, "Start offset %d greater than input length %d.",
                      static_cast<int>(offset), static_cast<int>(size));
  const bool is_whole = limit == 0 && offset == 0;
  MessageUnpacker unpacker(lua, Bytes(text, size).substr(begin));
  int count = 0;
  for (; !unpacker.left().empty() && (is_whole || count < limit); ++count) unpacker.value();
  if (is_whole) return count;
  luaL_checkstack(lua, 1, "in function mp_unpack_full");
  const std::size_t left = unpacker.left().size();
  lua_pushinteger(lua, left == 0 ? -1 : static_cast<lua_Integer>(size - left));
  lua_insert(lua, 2);
  return count + 1;
}

int unpack_messages(lua_State* lua) { return unpack_from(lua, 0, 0); }

int unpack_one_message(lua_State* lua) {
  const lua_Integer offset = luaL_optinteger(lua, 2, 0);
  lua_settop(lua, 1);
  return unpack_from(lua, 1, offset);
}

int unpack_limited_messages(lua_State* lua) {
  const lua_Integer limit = luaL_checkinteger(lua, 2);
  const lua_Integer offset = luaL_optinteger(lua, 3, 0);
  lua_settop(lua, 1);
  return unpack_from(lua, limit, offset);
}

}  // namespace

void push_message_pack(lua_State* lua) {
  constexpr luaL_Reg kFunctions[] = {{"pack", pack_messages},
                                     {"unpack", unpack_messages},
                                     {"unpack_one", unpack_one_message},
                                     {"unpack_limit", unpack_limited_messages},
                                     {nullptr, nullptr}};
  lua_newtable(lua);
  luaL_register(lua, nullptr, kFunctions);
  lua_pushstring(lua, "cmsgpack");
  lua_setfield(lua, -2, "_NAME");
  lua_pushstring(lua, "lua-cmsgpack 0.4.0");
  lua_setfield(lua, -2, "_VERSION");
}

}  // namespace banyan::scripts
