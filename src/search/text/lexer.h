// Lexer: divides a query into tokens. Punctuation that has no meaning only separates words.
//
// Threads   None.
#pragma once

#include "base/bytes.h"

namespace banyan::search {

struct Token {
  enum class Kind : std::uint8_t {
    end,
    word,       // or a number
    quoted,     // the text between quotes
    wildcard,   // w'...'
    parameter,  // $name
    field,      // @name
    symbol      // punctuation, "=>" or a comparison
  };

  bool is(Bytes symbol) const { return kind == Kind::symbol && text == symbol; }
  bool is_plain_word() const { return kind == Kind::word && !star_before && !star_after; }

  Kind kind = Kind::end;
  Bytes text = {};  // still with its backslashes
  std::size_t offset = 0;
  bool star_before = false, star_after = false;
};

class Lexer {
 public:
  Lexer(Bytes text, unsigned dialect) : text_(text), dialect_(dialect) { advance(); }

  const Token& peek() const { return token_; }
  Token take();
  // Passes over the next token if it is this symbol.
  bool take(Bytes symbol);

 private:
  void advance();
  // These return 0 if there is no such thing at that offset.
  std::size_t word_size(std::size_t at) const;
  std::size_t number_size(std::size_t at) const;
  std::size_t quoted_size(std::size_t at) const;
  std::size_t symbol_size(std::size_t at) const;
  bool read_term(std::size_t at);
  char byte_at(std::size_t at) const { return at < text_.size() ? text_[at] : '\0'; }

  const Bytes text_;
  const unsigned dialect_;
  std::size_t at_ = 0;
  Token token_;
};

}  // namespace banyan::search
