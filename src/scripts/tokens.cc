#include "scripts/tokens.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace banyan::scripts {
namespace {

bool begins_name(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_'; }
bool is_numeral(char c) { return c >= '0' && c <= '9'; }

class Reader {
 public:
  // `on_long` gets each string or comment in long brackets, with the brackets.
  Reader(Bytes code, std::function<void(const Token&)> on_token, std::function<void(Bytes)> on_long)
      : rest_(code), on_token_(std::move(on_token)), on_long_(std::move(on_long)) {}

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
    on_token_({kind, rest_.substr(0, size)});
    rest_.remove_prefix(size);
  }

  // Consumes and returns the text between long brackets, [[ and ]] or [==[ and ]==]. Returns
  // nullopt if no long bracket begins here.
  std::optional<Bytes> take_long() {
    const std::size_t second = rest_.find_first_not_of('=', 1);
    if (rest_[0] != '[' || second == Bytes::npos || rest_[second] != '[') return std::nullopt;
    const std::string end = ']' + std::string(second - 1, '=') + ']';
    const std::size_t at = rest_.find(end, second + 1);
    if (at == Bytes::npos) return std::exchange(rest_, {});  // Lua will refuse it
    Bytes text = rest_.substr(second + 1, at - second - 1);
    if (text.starts_with('\n')) text.remove_prefix(1);
    on_long_(rest_.substr(0, at + end.size()));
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
        on_token_({Token::Kind::string, *text});
        return true;
      }
    }
    if (begins_name(first) || is_numeral(first)) {
      const auto* const end = std::ranges::find_if_not(rest_, [first](char c) {
        return begins_name(c) || is_numeral(c) || (c == '.' && is_numeral(first));
      });
      const auto size = static_cast<std::size_t>(end - rest_.begin());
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
        on_token_({has_escapes ? Token::Kind::escaped_string : Token::Kind::string,
                   rest_.substr(1, at - 1)});
        rest_.remove_prefix(at + 1);
        return true;
      }
    }
    return false;
  }

  Bytes rest_;
  std::function<void(const Token&)> on_token_;
  std::function<void(Bytes)> on_long_;
};

}  // namespace

std::optional<std::vector<Token>> read_tokens(Bytes code) {
  std::vector<Token> tokens;
  const auto keep = [&](const Token& token) { tokens.push_back(token); };
  if (!Reader(code, keep, [](Bytes) {}).read()) return std::nullopt;
  return tokens;
}

std::string without_nested_brackets(Bytes code) {
  std::string changed;
  const char* copied = code.data();
  const auto change = [&](Bytes whole) {
    const Bytes inner = whole.substr(2, whole.size() - 4);
    if (!whole.starts_with("[[") || !inner.contains("[[")) return;
    const std::string signs(static_cast<std::size_t>(std::ranges::count(inner, '=')) + 1, '=');
    changed.append(copied, whole.data());
    changed.append('[' + signs + '[').append(inner).append(']' + signs + ']');
    copied = whole.end();
  };
  (void)Reader(code, [](const Token&) {}, change).read();
  changed.append(copied, code.end());
  return changed;
}

}  // namespace banyan::scripts
