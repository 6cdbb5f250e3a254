// Cuts a Lua text into its tokens: enough to recognise what a script certainly does.
//
// Threads   Pure functions.
#pragma once

#include <functional>
#include <optional>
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

// False, or nothing, when a string has no end. Comments are left out.
bool visit_tokens(Bytes code, const std::function<void(const Token&)>& visit);
std::optional<std::vector<Token>> read_tokens(Bytes code);

}  // namespace banyan::scripts
