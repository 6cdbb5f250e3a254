// Cuts a Lua text into its tokens: enough to recognise what a script certainly does.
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
  Bytes text;  // of a string: what stands between its quotes or brackets

  bool is_sign(Bytes sign) const { return kind == Kind::sign && text == sign; }
  bool is_name(Bytes name) const { return kind == Kind::name && text == name; }
};

// Nothing when a string has no end. Comments are left out.
std::optional<std::vector<Token>> read_tokens(Bytes code);

// The same code, where each string or comment in [[ ]] that contains [[ has brackets like [=[ ]=].
// Lua 5.1.5 refuses the first form, and current versions of Redis accept it.
std::string without_nested_brackets(Bytes code);

}  // namespace banyan::scripts
