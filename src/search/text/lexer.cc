#include "search/text/lexer.h"

#include <algorithm>

#include "search/text/words.h"

namespace banyan::search {

Token Lexer::take() {
  const Token taken = token_;
  advance();
  return taken;
}

bool Lexer::take(Bytes symbol) {
  if (!token_.is(symbol)) return false;
  advance();
  return true;
}

std::size_t Lexer::word_size(std::size_t at) const {
  std::size_t end = at;
  while (true) {
    const char next = byte_at(end + 1);
    if (is_word_byte(byte_at(end)))
      ++end;
    else if (byte_at(end) == '\\' && next != '\0' && (!is_word_byte(next) || next == '_'))
      end += 2;
    else
      return end - at;
  }
}

std::size_t Lexer::number_size(std::size_t at) const {
  const auto after_digits = [&](std::size_t from) {
    while (byte_at(from) >= '0' && byte_at(from) <= '9') ++from;
    return from;
  };
  const auto after_sign = [&](std::size_t from) {
    return from + (byte_at(from) == '-' || byte_at(from) == '+' ? 1 : 0);
  };
  const std::size_t first = after_sign(at);
  std::size_t end = after_digits(first);
  if (byte_at(end) == '.' && after_digits(end + 1) > end + 1) end = after_digits(end + 1);
  if (end == first) return 0;
  const std::size_t exponent = after_sign(end + 1);
  if (to_lower(byte_at(end)) == 'e' && after_digits(exponent) > exponent)
    end = after_digits(exponent);
  return end - at;
}

// The size includes both quotes.
std::size_t Lexer::quoted_size(std::size_t at) const {
  const char quote = byte_at(at);
  if (quote != '"' && (quote != '\'' || dialect_ == 1)) return 0;
  std::size_t end = at + 1;
  while (end < text_.size() && text_[end] != quote) end += text_[end] == '\\' ? 2U : 1U;
  return end < text_.size() ? end + 1 - at : 0;
}

// A comparison counts only after a field, because it is ordinary punctuation in text.
std::size_t Lexer::symbol_size(std::size_t at) const {
  const Bytes rest = text_.substr(at);
  if (rest.starts_with("=>")) return 2;
  if (token_.kind == Token::Kind::field && dialect_ > 1)
    for (const Bytes comparison : {"==", "!=", "<=", ">=", "<", ">"})
      if (rest.starts_with(comparison)) return comparison.size();
  return Bytes("\"|(){}[]:;-~*%").contains(rest.front()) ? 1 : 0;
}

// Reads a word, a parameter or a quoted text, with a star that follows it.
bool Lexer::read_term(std::size_t at) {
  if (byte_at(at) == '$' && word_size(at + 1) != 0) {
    token_ = {Token::Kind::parameter, text_.substr(at + 1, word_size(at + 1)), at_};
    at_ = at + 1 + token_.text.size();
  } else if (const std::size_t quoted = quoted_size(at)) {
    token_ = {Token::Kind::quoted, text_.substr(at + 1, quoted - 2), at_};
    at_ = at + quoted;
  } else if (const std::size_t size = std::max(word_size(at), number_size(at))) {
    token_ = {Token::Kind::word, text_.substr(at, size), at_};
    at_ = at + size;
  } else {
    return false;
  }
  token_.star_after = byte_at(at_) == '*';
  at_ += token_.star_after ? 1 : 0;
  return true;
}

void Lexer::advance() {
  for (; at_ < text_.size(); ++at_) {
    const char first = text_[at_];
    if (first == 'w' && byte_at(at_ + 1) == '\'' && quoted_size(at_ + 1) != 0) {
      token_ = {Token::Kind::wildcard, text_.substr(at_ + 2, quoted_size(at_ + 1) - 2), at_};
      at_ += token_.text.size() + 3;
      return;
    }
    if (first == '@' && word_size(at_ + 1) != 0) {
      token_ = {Token::Kind::field, text_.substr(at_ + 1, word_size(at_ + 1)), at_};
      at_ += token_.text.size() + 1;
      return;
    }
    if (read_term(first == '*' ? at_ + 1 : at_)) {
      token_.star_before = first == '*';
      return;
    }
    if (const std::size_t size = symbol_size(at_)) {
      token_ = {Token::Kind::symbol, text_.substr(at_, size), at_};
      at_ += size;
      return;
    }
  }
  token_ = {Token::Kind::end, token_.text, token_.offset};
}

}  // namespace banyan::search
