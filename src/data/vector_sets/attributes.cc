#include "data/vector_sets/attributes.h"

#include <utility>

namespace banyan::vector_sets {
namespace {

constexpr bool is_json_space(char c) { return c == ' ' || (c >= '\t' && c <= '\r'); }

}  // namespace

void AttributeReader::skip_space() {
  while (!rest_.empty() && is_json_space(rest_.front())) rest_.remove_prefix(1);
}

bool AttributeReader::take(Bytes token) {
  skip_space();
  if (!rest_.starts_with(token)) return false;
  rest_.remove_prefix(token.size());
  return true;
}

bool AttributeReader::take_word(Bytes word) {
  skip_space();
  const char after = rest_.size() > word.size() ? rest_[word.size()] : ' ';
  return (is_json_space(after) || Bytes(",]}").contains(after)) && take(word);
}

std::optional<Bytes> AttributeReader::take_string() {
  skip_space();
  if (!rest_.starts_with('"')) return std::nullopt;
  for (std::size_t at = 1; at < rest_.size(); at += rest_[at] == '\\' ? 2U : 1U)
    if (rest_[at] == '"') return std::exchange(rest_, rest_.substr(at + 1)).substr(0, at + 1);
  return std::nullopt;
}

Bytes AttributeReader::take_number() {
  skip_space();
  const Bytes number = rest_.substr(0, rest_.find_first_not_of("0123456789+-.eE"));
  rest_.remove_prefix(number.size());
  return number;
}

bool AttributeReader::skip_to_closing(char opening, char closing) {
  for (std::size_t depth = 1; !rest_.empty();) {
    const char next = rest_.front();
    if (next == '"') {
      if (!take_string()) return false;
      continue;
    }
    rest_.remove_prefix(1);
    if (next == opening) ++depth;
    if (next == closing && --depth == 0) return true;
  }
  return false;
}

bool AttributeReader::skip_value() {
  if (take("{")) return skip_to_closing('{', '}');
  if (take("[")) return skip_to_closing('[', ']');
  return take_string() || !take_number().empty() || take("true") || take("false") || take("null");
}

bool AttributeReader::find_member(Bytes name) {
  if (!take("{")) return false;
  do {
    const std::optional<Bytes> quoted = take_string();
    if (!quoted || !take(":")) return false;
    if (quoted->substr(1, quoted->size() - 2) == name) return true;
  } while (skip_value() && take(","));
  return false;
}

}  // namespace banyan::vector_sets
