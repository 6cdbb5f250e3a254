#include "scripts/libraries/json_decoder.h"

#include <charconv>
#include <cstdlib>
#include <utility>

#include "scripts/libraries/plain_bytes.h"

namespace banyan::scripts {
namespace {

bool is_digit(char c) { return c >= '0' && c <= '9'; }

bool ends_plain_string(unsigned char c) { return (c == '"') | (c == '\\') | (c == '\0'); }

// Writes at most four bytes, and returns how many. It does not check for surrogates.
std::size_t write_utf8(char* to, unsigned code) {
  const auto tail = [code](unsigned shift) {
    return static_cast<char>(0x80 | ((code >> shift) & 0x3f));
  };
  if (code < 0x80) {
    to[0] = static_cast<char>(code);
    return 1;
  }
  if (code < 0x800) {
    to[0] = static_cast<char>(0xc0 | code >> 6);
    to[1] = tail(0);
    return 2;
  }
  if (code < 0x10000) {
    to[0] = static_cast<char>(0xe0 | code >> 12);
    to[1] = tail(6);
    to[2] = tail(0);
    return 3;
  }
  to[0] = static_cast<char>(0xf0 | code >> 18);
  to[1] = tail(12);
  to[2] = tail(6);
  to[3] = tail(0);
  return 4;
}

// The table on the top of the stack gets a metatable of its own, which no other script can see.
void mark_as_array(lua_State* lua) {
  luaL_checkstack(lua, 2, "array to decode");
  lua_createtable(lua, 0, 1);
  lua_pushboolean(lua, 1);
  lua_setfield(lua, -2, kArrayMark);
  lua_setmetatable(lua, -2);
}

}  // namespace

JsonDecoder::Token JsonDecoder::error(const char* what) {
  error_ = what;
  token_begin_ = position_;
  return Token::error;
}

bool JsonDecoder::take(Bytes word) {
  if (!text_.substr(position_).starts_with(word)) return false;
  position_ += word.size();
  return true;
}

JsonDecoder::Token JsonDecoder::next() {
  char c = at(position_);
  while (c == ' ' || c == '\t' || c == '\n' || c == '\r') c = at(++position_);
  token_begin_ = position_;
  if (c == '-' || is_digit(c)) return number_token();
  switch (c) {
    case '"':
      return string_token();
    case '{':
      return one(Token::object_begin);
    case '}':
      return one(Token::object_end);
    case '[':
      return one(Token::array_begin);
    case ']':
      return one(Token::array_end);
    case ',':
      return one(Token::comma);
    case ':':
      return one(Token::colon);
    case '\0':
      return Token::end;
    default:
      return word_token();
  }
}

JsonDecoder::Token JsonDecoder::word_token() {
  if (take("true")) {
    boolean_ = true;
    return Token::boolean;
  }
  if (take("false")) {
    boolean_ = false;
    return Token::boolean;
  }
  if (take("null")) return Token::null;
  if (options_.decode_invalid_numbers != 0 && is_invalid_number()) return number_token();
  return error("invalid token");
}

// Detects numbers that strtod() accepts but JSON does not: a plus sign, hexadecimal digits, leading
// zeros, infinity and NaN.
bool JsonDecoder::is_invalid_number() const {
  if (at(position_) == '+') return true;
  const std::size_t digits = position_ + (at(position_) == '-' ? 1 : 0);
  if (at(digits) == '0') return is_digit(at(digits + 1)) || to_lower(at(digits + 1)) == 'x';
  const Bytes word = text_.substr(digits, 3);
  return equals_ignoring_case(word, "inf") || equals_ignoring_case(word, "nan");
}

JsonDecoder::Token JsonDecoder::number_token() {
  if (options_.decode_invalid_numbers == 0 && is_invalid_number()) return error("invalid number");
  // This is a fast path, since most numbers are integers that fit into a double.
  constexpr std::size_t kDigitsMax = 15;
  const bool is_negative = at(position_) == '-';
  const std::size_t first = position_ + (is_negative ? 1 : 0);
  std::size_t end = first;
  std::int64_t integer = 0;
  for (; end - first < kDigitsMax && is_digit(at(end)); ++end)
    integer = integer * 10 + at(end) - '0';
  const char following = to_lower(at(end));
  if (end > first && !is_digit(following) && following != '.' && following != 'e' &&
      following != 'x') {
    number_ = is_negative ? -static_cast<double>(integer) : static_cast<double>(integer);
    position_ = end;
    return Token::number;
  }
  const char* begin = text_.data() + position_;
  const auto read = std::from_chars(begin, text_.data() + text_.size(), number_);
  const char* stop = read.ptr;
  if (read.ec != std::errc() || to_lower(*stop) == 'x') {  // out of range, or not JSON syntax
    char* strtod_stop = nullptr;
    number_ = std::strtod(begin, &strtod_stop);
    stop = strtod_stop;
  }
  if (stop == begin) return error("invalid number");
  position_ += static_cast<std::size_t>(stop - begin);
  return Token::number;
}

JsonDecoder::Token JsonDecoder::string_token() {
  const std::size_t begin = ++position_;
  const std::size_t size = count_plain_bytes(text_.substr(begin), ends_plain_string);
  if (at(begin + size) != '"') return escaped_string_token();
  string_ = text_.substr(begin, size);
  position_ += size + 1;
  return Token::string;
}

JsonDecoder::Token JsonDecoder::escaped_string_token() {
  constexpr Bytes kLetters = "\"\\/btnfr", kMeanings = "\"\\/\b\t\n\f\r";
  unescaped_.clear();
  for (;;) {
    const std::size_t plain = count_plain_bytes(text_.substr(position_), ends_plain_string);
    unescaped_.add(text_.substr(position_, plain));
    position_ += plain;
    const char c = at(position_);
    if (c == '\0') return error("unexpected end of string");
    if (c == '"') break;
    const char letter = at(position_ + 1);
    if (letter == 'u') {
      if (!unicode_escape()) return error("invalid unicode escape code");
    } else if (const std::size_t known = kLetters.find(letter); known != Bytes::npos) {
      unescaped_.add(kMeanings[known]);
      position_ += 2;
    } else {
      return error("invalid escape code");
    }
  }
  ++position_;
  string_ = unescaped_.bytes();
  return Token::string;
}

int JsonDecoder::hex_digits(std::size_t position) const {
  int value = 0;
  for (std::size_t i = position; i < position + 4; ++i) {
    const char c = to_lower(at(i));
    const bool is_letter = c >= 'a' && c <= 'f';
    if (!is_digit(c) && !is_letter) return -1;
    value = value * 16 + (is_letter ? c - 'a' + 10 : c - '0');
  }
  return value;
}

bool JsonDecoder::unicode_escape() {
  constexpr std::size_t kEscape = 6;  // \uXXXX
  int code = hex_digits(position_ + 2);
  if (code < 0) return false;
  std::size_t size = kEscape;
  if ((code & 0xf800) == 0xd800) {  // one half of a surrogate pair
    const int low = hex_digits(position_ + kEscape + 2);
    const bool is_pair = (code & 0x400) == 0 && at(position_ + kEscape) == '\\' &&
                         at(position_ + kEscape + 1) == 'u' && low >= 0 && (low & 0xfc00) == 0xdc00;
    if (!is_pair) return false;
    code = 0x10000 + ((code & 0x3ff) << 10) + (low & 0x3ff);
    size += kEscape;
  }
  unescaped_.added(write_utf8(unescaped_.space(4), static_cast<unsigned>(code)));
  position_ += size;
  return true;
}

void JsonDecoder::unexpected(Token found, const char* expected) {
  constexpr const char* kNames[] = {"T_OBJ_BEGIN", "T_OBJ_END", "T_ARR_BEGIN", "T_ARR_END",
                                    "T_STRING",    "T_NUMBER",  "T_BOOLEAN",   "T_NULL",
                                    "T_COLON",     "T_COMMA",   "T_END"};
  luaL_error(lua_, "Expected %s but found %s at character %d", expected,
             found == Token::error ? error_ : kNames[std::to_underlying(found)],
             static_cast<int>(token_begin_ + 1));
}

void JsonDecoder::descend(int slots) {
  ++depth_;
  if (depth_ > options_.decode_max_depth || lua_checkstack(lua_, slots) == 0)
    luaL_error(lua_, "Found too many nested data structures (%d) at character %d", depth_,
               static_cast<int>(position_));
}

void JsonDecoder::document() {
  value(next());
  if (const Token token = next(); token != Token::end) unexpected(token, "the end");
}

void JsonDecoder::value(Token token) {
  switch (token) {
    case Token::string:
      lua_pushlstring(lua_, string_.data(), string_.size());
      return;
    case Token::number:
      lua_pushnumber(lua_, number_);
      return;
    case Token::boolean:
      lua_pushboolean(lua_, boolean_ ? 1 : 0);
      return;
    case Token::null:
      lua_pushlightuserdata(lua_, nullptr);
      return;
    case Token::object_begin:
      object();
      return;
    case Token::array_begin:
      array();
      return;
    case Token::object_end:
    case Token::array_end:
    case Token::colon:
    case Token::comma:
    case Token::end:
    case Token::error:
      unexpected(token, "value");
  }
}

bool JsonDecoder::has_more(Token end, const char* expected) {
  const Token token = next();
  if (token != end && token != Token::comma) unexpected(token, expected);
  return token == Token::comma;
}

void JsonDecoder::object() {
  descend(3);  // the table, a key, its value
  Token key = next();
  lua_newtable(lua_);
  if (key != Token::object_end) {
    for (;; key = next()) {
      if (key != Token::string) unexpected(key, "object key string");
      lua_pushlstring(lua_, string_.data(), string_.size());
      if (const Token colon = next(); colon != Token::colon) unexpected(colon, "colon");
      value(next());
      lua_rawset(lua_, -3);
      if (!has_more(Token::object_end, "comma or object end")) break;
    }
  }
  --depth_;
}

void JsonDecoder::array() {
  descend(2);  // the table, a value
  Token item = next();
  lua_newtable(lua_);
  if (options_.decode_array_with_array_mt != 0) mark_as_array(lua_);
  if (item != Token::array_end) {
    for (int i = 1;; ++i, item = next()) {
      value(item);
      lua_rawseti(lua_, -2, i);
      if (!has_more(Token::array_end, "comma or array end")) break;
    }
  }
  --depth_;
}

}  // namespace banyan::scripts
