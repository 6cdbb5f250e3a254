#include "scripts/tokens.h"

#include <algorithm>
#include <utility>

namespace banyan::scripts {
namespace {

bool begins_name(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_'; }
bool is_numeral(char c) { return c >= '0' && c <= '9'; }

class Reader {
 public:
  Reader(Bytes code, const std::function<void(const Token&)>& visit) : rest_(code), visit_(visit) {}

  bool read() {
    while (skip_blanks(), !rest_.empty())
      if (!read_token()) return false;
    return true;
  }

 private:
  void skip_blanks() {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n\f\v"), rest_.size()));
  }

  void add(Token::Kind kind, std::size_t size) {
    visit_({kind, rest_.substr(0, size)});
    rest_.remove_prefix(size);
  }

  // The text between long brackets, [[ and ]] or [==[ and ]==]; nothing where there are none.
  std::optional<Bytes> take_long() {
    const std::size_t second = rest_.find_first_not_of('=', 1);
    if (rest_[0] != '[' || second == Bytes::npos || rest_[second] != '[') return std::nullopt;
    const std::string end = ']' + std::string(second - 1, '=') + ']';
    const std::size_t at = rest_.find(end, second + 1);
    if (at == Bytes::npos) return std::exchange(rest_, {});  // Lua will refuse it
    Bytes text = rest_.substr(second + 1, at - second - 1);
    if (text.starts_with('\n')) text.remove_prefix(1);
    rest_.remove_prefix(at + end.size());
    return text;
  }

  bool read_token() {
    if (rest_.starts_with("--")) {
      rest_.remove_prefix(2);
      if (!rest_.empty() && rest_[0] == '[' && take_long()) return true;
      rest_.remove_prefix(std::min(rest_.find_first_of("\r\n"), rest_.size()));
      return true;
    }
    const char first = rest_[0];
    if (first == '"' || first == '\'') return read_string(first);
    if (first == '[') {
      if (const auto text = take_long()) {
        visit_({Token::Kind::string, *text});
        return true;
      }
    }
    if (begins_name(first) || is_numeral(first)) {
      const auto* const end = std::ranges::find_if_not(
          rest_, [](char c) { return begins_name(c) || is_numeral(c) || c == '.'; });
      auto size = static_cast<std::size_t>(end - rest_.begin());
      if (begins_name(first)) size = std::min(rest_.find('.'), size);
      add(begins_name(first) ? Token::Kind::name : Token::Kind::number, size);
      return true;
    }
    for (const Bytes sign : {"...", "..", "==", "~=", "<=", ">="}) {
      if (!rest_.starts_with(sign)) continue;
      add(Token::Kind::sign, sign.size());
      return true;
    }
    add(Token::Kind::sign, 1);
    return true;
  }

  bool read_string(char quote) {
    bool has_escapes = false;
    for (std::size_t at = 1; at < rest_.size(); ++at) {
      if (rest_[at] == '\\') {
        has_escapes = true;
        ++at;
      } else if (rest_[at] == quote) {
        visit_({has_escapes ? Token::Kind::escaped_string : Token::Kind::string,
                rest_.substr(1, at - 1)});
        rest_.remove_prefix(at + 1);
        return true;
      }
    }
    return false;
  }

  Bytes rest_;
  const std::function<void(const Token&)>& visit_;
};

}  // namespace

bool visit_tokens(Bytes code, const std::function<void(const Token&)>& visit) {
  return Reader(code, visit).read();
}

std::optional<std::vector<Token>> read_tokens(Bytes code) {
  std::vector<Token> tokens;
  if (!visit_tokens(code, [&](const Token& token) { tokens.push_back(token); }))
    return std::nullopt;
  return tokens;
}

}  // namespace banyan::scripts
