// struct: numbers and strings in the layouts of C, as a format describes them.
//
//   > <        big-endian, little-endian (the default) from here on
//   !8         align each following item to its size, but to at most 8 bytes
//   b h l i4   signed integers of 1, 2, 8 and 4 (or any number of) bytes; upper-case letters
//              are unsigned, and T is the same as L
//   f d        float, double
//   s c4 c0    a zero-terminated string; a string of 4 bytes; the whole string when packing,
//              or as many bytes as the previous number gives when unpacking
//   x          a zero byte
#include <algorithm>
#include <cmath>
#include <limits>

#include "scripts/libraries/libraries.h"
#include "scripts/libraries/text.h"

namespace banyan::scripts {
namespace {

constexpr std::size_t kIntegerBytesMax = 32;

bool is_digit_of_format(char c) { return c >= '0' && c <= '9'; }

struct Item {
  char option = 0;
  std::size_t size = 0;
};

class Format {
 public:
  explicit Format(lua_State* lua) : lua_(lua), left_(luaL_checkstring(lua, 1)) {}

  bool is_at_end() const { return left_.empty(); }

  Item next() {
    const char option = left_.front();
    left_.remove_prefix(1);
    return {option, size_of(option)};
  }

  std::size_t padding(std::size_t position, Item item) const {
    if (item.size == 0 || item.option == 'c') return 0;
    const std::size_t size = std::min(item.size, alignment_);
    return (size - (position & (size - 1))) & (size - 1);
  }

  // Applies a format option that describes no value.
  void apply(Item item) {
    if (item.option == ' ') return;
    if (item.option == '>' || item.option == '<') {
      is_big_endian_ = item.option == '>';
    } else if (item.option == '!') {
      const int alignment = number(8);
      if (alignment <= 0 || (alignment & (alignment - 1)) != 0)
        luaL_error(lua_, "alignment %d is not a power of 2", alignment);
      alignment_ = static_cast<std::size_t>(alignment);
    } else {
      lua_pushfstring(lua_, "invalid format option '%c'", item.option);
      luaL_argerror(lua_, 1, lua_tostring(lua_, -1));
    }
  }

  // Converts bytes between the machine's byte order and that of the format.
  void order(char* bytes, std::size_t size) const {
    if (is_big_endian_) std::reverse(bytes, bytes + size);
  }

 private:
  int number(int otherwise) {
    if (left_.empty() || !is_digit_of_format(left_.front())) return otherwise;
    int value = 0;
    for (; !left_.empty() && is_digit_of_format(left_.front()); left_.remove_prefix(1))
      if (__builtin_mul_overflow(value, 10, &value) ||
          __builtin_add_overflow(value, left_.front() - '0', &value))
        luaL_error(lua_, "integral size overflow");
    return value;
  }

  std::size_t size_of(char option) {
    switch (option) {
      case 'b':
      case 'B':
      case 'x':
        return 1;
      case 'h':
      case 'H':
        return 2;
      case 'f':
        return 4;
      case 'l':
      case 'L':
      case 'T':
      case 'd':
        return 8;
      case 'c':
        return static_cast<std::size_t>(number(1));
      case 'i':
      case 'I': {
        const int size = number(4);
        if (size > static_cast<int>(kIntegerBytesMax))
          luaL_error(lua_, "integral size %d is larger than limit of %d", size,
                     static_cast<int>(kIntegerBytesMax));
        return static_cast<std::size_t>(size);
      }
      default:
        return 0;
    }
  }

  lua_State* lua_;
  Bytes left_;
  std::size_t alignment_ = 1;
  bool is_big_endian_ = false;
};

// Returns the bits that Redis stores for a number on common processors: 2^63 for NaN and for values
// below the range, and 0 for values above it.
std::uint64_t integer_bits(double value) {
  if (value >= 0x1p63) return value < 0x1p64 ? static_cast<std::uint64_t>(value) : 0;
  if (value >= -0x1p63) return static_cast<std::uint64_t>(static_cast<std::int64_t>(value));
  return std::uint64_t{1} << 63;
}

class StructPacker {
 public:
  explicit StructPacker(lua_State* lua) : lua_(lua), format_(lua), text_(lua) {
    lua_pushnil(lua);  // a missing argument is nil in errors
  }

  int pack() {
    while (!format_.is_at_end()) {
      const Item item = format_.next();
      zeros(format_.padding(text_.bytes().size(), item));
      add(item);
    }
    return text_.result();
  }

 private:
  void zeros(std::size_t count) { add_zeros(text_.space(count), count); }
  void add_zeros(char* to, std::size_t count) {
    std::fill_n(to, count, '\0');
    text_.added(count);
  }

  void add(Item item) {
    switch (item.option) {
      case 'b':
      case 'B':
      case 'h':
      case 'H':
      case 'l':
      case 'L':
      case 'T':
      case 'i':
      case 'I':
        return integer(item.size);
      case 'x':
        return zeros(1);
      case 'f':
        return ordered(static_cast<float>(luaL_checknumber(lua_, argument_++)));
      case 'd':
        return ordered(luaL_checknumber(lua_, argument_++));
      case 'c':
      case 's':
        return string(item);
      default:
        format_.apply(item);
    }
  }

  void integer(std::size_t size) {
    const std::uint64_t bits = integer_bits(luaL_checknumber(lua_, argument_++));
    char* to = text_.space(kIntegerBytesMax);
    std::fill_n(to, kIntegerBytesMax, '\0');
    store_to(to, bits);
    format_.order(to, size);
    text_.added(size);
  }

  template <class T>
  void ordered(T value) {
    char* to = text_.space(sizeof value);
    store_to(to, value);
    format_.order(to, sizeof value);
    text_.added(sizeof value);
  }

  void string(Item item) {
    std::size_t size = 0;
    const char* text = luaL_checklstring(lua_, argument_++, &size);
    luaL_argcheck(lua_, size >= item.size, argument_, "string too short");
    text_.add(Bytes(text, item.size == 0 ? size : item.size));
    if (item.option == 's') text_.add('\0');
  }

  lua_State* lua_;
  Format format_;
  Text text_;
  int argument_ = 2;
};

class StructUnpacker {
 public:
  explicit StructUnpacker(lua_State* lua) : lua_(lua), format_(lua) {
    std::size_t size = 0;
    const char* data = luaL_checklstring(lua, 2, &size);
    data_ = {data, size};
    position_ = static_cast<std::size_t>(luaL_optinteger(lua, 3, 1));
    luaL_argcheck(lua, position_ > 0, 3, "offset must be 1 or greater");
    --position_;
  }

  int unpack() {
    while (!format_.is_at_end()) {
      const Item item = format_.next();
      check_has(0);  // keeps padding from wrapping a huge offset around to the beginning
      position_ += format_.padding(position_, item);
      check_has(item.size);
      luaL_checkstack(lua_, 2, "too many results");
      position_ += push(item);
    }
    lua_pushinteger(lua_, static_cast<lua_Integer>(position_ + 1));
    return results_ + 1;
  }

 private:
  void check_has(std::size_t size) const {
    luaL_argcheck(lua_, size <= data_.size() && position_ <= data_.size() - size, 2,
                  "data string too short");
  }

  // Returns how many bytes it has read.
  std::size_t push(Item item) {
    switch (item.option) {
      case 'b':
      case 'h':
      case 'l':
      case 'i':
        return number(static_cast<double>(signed_integer(item.size)), item.size);
      case 'B':
      case 'H':
      case 'L':
      case 'T':
      case 'I':
        return number(static_cast<double>(integer(item.size)), item.size);
      case 'x':
        return 1;
      case 'f':
        return number(ordered<float>(), item.size);
      case 'd':
        return number(ordered<double>(), item.size);
      case 'c':
        return string(item.size == 0 ? size_before() : item.size);
      case 's':
        return terminated_string();
      default:
        format_.apply(item);
        return 0;
    }
  }

  std::size_t number(double value, std::size_t size) {
    lua_pushnumber(lua_, value);
    ++results_;
    return size;
  }

  template <class T>
  T ordered() const {
    char bytes[sizeof(T)];
    std::copy_n(data_.data() + position_, sizeof(T), bytes);
    format_.order(bytes, sizeof(T));
    return load<T>(bytes);
  }

  // Of an integer that is longer than 8 bytes, only the lowest 8 are used.
  std::uint64_t integer(std::size_t size) const {
    char bytes[kIntegerBytesMax] = {};
    std::copy_n(data_.data() + position_, size, bytes);
    format_.order(bytes, size);
    return load<std::uint64_t>(bytes);
  }

  std::int64_t signed_integer(std::size_t size) const {
    const auto value = static_cast<std::int64_t>(integer(size));
    if (size == 0 || size >= sizeof value) return value;
    const std::size_t unused = 64 - 8 * size;
    return static_cast<std::int64_t>(static_cast<std::uint64_t>(value) << unused) >> unused;
  }

  std::size_t size_before() {
    if (results_ == 0 || lua_isnumber(lua_, -1) == 0)
      luaL_error(lua_, "format 'c0' needs a previous size");
    const std::uint64_t size = integer_bits(lua_tonumber(lua_, -1));
    lua_pop(lua_, 1);
    --results_;
    check_has(size);
    return size;
  }

  std::size_t string(std::size_t size) {
    lua_pushlstring(lua_, data_.data() + position_, size);
    ++results_;
    return size;
  }

  std::size_t terminated_string() {
    const std::size_t end = data_.find('\0', position_);
    if (end == Bytes::npos) luaL_error(lua_, "unfinished string in data");
    return string(end - position_) + 1;
  }

  lua_State* lua_;
  Format format_;
  Bytes data_;
  std::size_t position_ = 0;
  int results_ = 0;
};

int struct_size(lua_State* lua) {
  Format format(lua);
  std::size_t size = 0;
  while (!format.is_at_end()) {
    const Item item = format.next();
    size += format.padding(size, item);
    if (item.option == 's') luaL_argerror(lua, 1, "option 's' has no fixed size");
    if (item.option == 'c' && item.size == 0)
      luaL_argerror(lua, 1, "option 'c0' has no fixed size");
    const char letter = to_lower(item.option);
    const bool is_word = (letter >= 'a' && letter <= 'z') || is_digit_of_format(letter);
    if (!is_word) format.apply(item);  // an unknown letter has no size
    size += item.size;
  }
  lua_pushinteger(lua, static_cast<lua_Integer>(size));
  return 1;
}

}  // namespace

void push_struct(lua_State* lua) {
  constexpr luaL_Reg kFunctions[] = {
      {"pack", [](lua_State* calling) { return StructPacker(calling).pack(); }},
      {"unpack", [](lua_State* calling) { return StructUnpacker(calling).unpack(); }},
      {"size", struct_size},
      {nullptr, nullptr}};
  lua_newtable(lua);
  luaL_register(lua, nullptr, kFunctions);
}

}  // namespace banyan::scripts
