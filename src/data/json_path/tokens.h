// Tokens: reads the symbols, names and constants in the text of a path. Spaces may stand between
// any two tokens.
//
// Threads   None.
// Failure   The error names the position, and what was expected there or which limit applies.
#pragma once

#include "data/json_path/path.h"

namespace banyan::documents {
class Builder;
}

namespace banyan::json_path {

class Tokens {
 public:
  // The path keeps the spellings that differ from its text.
  explicit Tokens(Path& path) : path_(path), rest_(path.text) {}

  std::unexpected<Error> refuse(Bytes why) const;
  std::unexpected<Error> expected(Bytes what) const;
  // Adds one to `used`, and fails if that makes it more than `most`.
  Result<> count(std::size_t& used, std::size_t most, Bytes what) const {
    return ++used <= most ? Result<>() : over_limit(most, what);
  }
  Result<> count_part() { return count(parts_, kPartsMax, "parts"); }

  // Passes over spaces, and returns the next character, or zero at the end.
  char peek() {
    while (rest_.starts_with(' ')) rest_.remove_prefix(1);
    return rest_.empty() ? '\0' : rest_[0];
  }
  Bytes rest() const { return rest_; }
  Bytes take(std::size_t size) { return std::exchange(rest_, rest_.substr(size)).substr(0, size); }
  bool accept(Bytes token) {
    if (peek() != token[0] || !rest_.starts_with(token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }
  bool is_at_quote() { return peek() == '"' || peek() == '\''; }

  // Returns a name without quotes, which is empty if there is none.
  Bytes read_name();
  // An integer beyond 64 bits becomes the nearest one within them.
  std::optional<std::int64_t> read_index();
  // Returns the spelling. Only the backslash and the enclosing quote can be escaped.
  Result<Bytes> read_string();
  Result<Operand> read_constant();

 private:
  Result<> over_limit(std::size_t most, Bytes what) const;
  Result<documents::Scalar> read_scalar();
  Result<> read_value(documents::Builder& to);

  Path& path_;
  Bytes rest_;
  std::size_t parts_ = 0, members_ = 0;
};

// These look at a text without reading it.
Bytes without_spaces(Bytes text);  // at its beginning
// Returns the letters, digits and underscores with which the text begins, if the first is a letter.
Bytes word_at(Bytes text);
// Returns whether the text begins with a word and an opening parenthesis.
bool is_call_at(Bytes text);

}  // namespace banyan::json_path
