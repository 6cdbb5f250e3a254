// Splits Lua code into tokens, in just enough detail for the static analysis of scripts.
//
// Threads   Pure functions.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace banyan::scripts {

struct Token {
  enum class Kind : std::uint8_t { name, string, escaped_string, number, sign };
  Kind kind;
  Bytes text;  // for a string, the text between its quotes or brackets

  bool is_sign(Bytes sign) const { return kind == Kind::sign && text == sign; }
  bool is_name(Bytes name) const { return kind == Kind::name && text == name; }
};

// Returns nullopt if a string is not terminated. Comments are skipped.
std::optional<std::vector<Token>> read_tokens(Bytes code);

// Returns the same code, except that each string or comment in [[ ]] that contains [[ gets brackets
// like [=[ ]=]. Lua 5.1.5 refuses the first form, but current versions of Redis accept it.
std::string without_nested_brackets(Bytes code);

}  // namespace banyan::scripts
