// JsonDecoder: reads JSON and pushes its value on Lua's stack.
//
// Invariants   A zero byte ends the text, as it does in Redis.
// Failure      Lua errors that name what was expected, what was found, and where.
#pragma once

#include "scripts/libraries/json_options.h"
#include "scripts/libraries/text.h"

namespace banyan::scripts {

class JsonDecoder {
 public:
  // `text` must be an argument of the Lua function, so that Lua keeps it alive and a zero byte
  // follows it. `unescaped` is the buffer in which strings with escapes are assembled.
  JsonDecoder(lua_State* lua, const JsonOptions& options, Bytes text, Text& unescaped)
      : lua_(lua), options_(options), text_(text), unescaped_(unescaped) {}

  void document();

 private:
  enum class Token {
    object_begin,
    object_end,
    array_begin,
    array_end,
    string,
    number,
    boolean,
    null,
    colon,
    comma,
    end,
    error
  };

  char at(std::size_t position) const { return position < text_.size() ? text_[position] : '\0'; }
  bool take(Bytes word);

  Token next();
  Token one(Token token) { return ++position_, token; }
  Token error(const char* what);
  Token string_token();
  Token escaped_string_token();
  bool unicode_escape();
  int hex_digits(std::size_t position) const;
  Token number_token();
  bool is_invalid_number() const;
  Token word_token();

  void value(Token token);
  void object();
  void array();
  bool has_more(Token end, const char* expected);
  void descend(int slots);
  void unexpected(Token found, const char* expected);

  lua_State* lua_;
  const JsonOptions options_;
  const Bytes text_;
  Text& unescaped_;
  std::size_t position_ = 0;
  int depth_ = 0;
  // These describe the last token.
  std::size_t token_begin_ = 0;
  Bytes string_;
  double number_ = 0;
  bool boolean_ = false;
  const char* error_ = nullptr;
};

}  // namespace banyan::scripts
