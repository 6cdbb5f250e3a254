#include "data/json_path/tokens.h"

#include <fmt/core.h>

#include <charconv>

#include "data/documents/builder.h"
#include "data/documents/spelling.h"

namespace banyan::json_path {

namespace {

using documents::Document;
using documents::Scalar;

constexpr bool is_letter(unsigned c) { return (c | 32) >= 'a' && (c | 32) <= 'z'; }
constexpr bool is_letter_or_digit(unsigned c) { return is_letter(c) || (c >= '0' && c <= '9'); }

// The characters of a name without quotes. Redis allows only those of ASCII, and from 8.10 on no
// '~'.
constexpr auto kIsNameCharacter = [] {
  std::array<bool, 256> is{};
  for (unsigned c = 0; c < is.size(); ++c) is[c] = c >= 128 || is_letter_or_digit(c);
  for (const char c : Bytes("-_`~+#%$^/:")) is[static_cast<unsigned char>(c)] = true;
  return is;
}();

void add_scalar(documents::Builder& to, documents::Value scalar) {
  if (scalar.is(documents::Kind::null)) return to.null();
  if (scalar.is(documents::Kind::boolean)) return to.boolean(scalar.boolean());
  if (scalar.is_int64()) return to.integer(scalar.int64());
  if (scalar.is_integer()) return to.natural(static_cast<std::uint64_t>(scalar.integer()));
  to.real(scalar.real());
}

}  // namespace

Bytes without_spaces(Bytes text) {
  while (text.starts_with(' ')) text.remove_prefix(1);
  return text;
}

Bytes word_at(Bytes text) {
  if (text.empty() || !is_letter(static_cast<unsigned char>(text[0]))) return {};
  const auto is_part = [](unsigned char c) { return is_letter_or_digit(c) || c == '_'; };
  return {text.begin(), std::ranges::find_if_not(text, is_part)};
}

bool is_call_at(Bytes text) {
  text = without_spaces(text);
  const std::size_t size = word_at(text).size();
  return size > 0 && without_spaces(text.substr(size)).starts_with('(');
}

std::unexpected<Error> Tokens::refuse(Bytes why) const {
  return fail(fmt::format("invalid path. Error occurred at position {}: {}",
                          path_.text.size() - rest_.size(), why));
}

std::unexpected<Error> Tokens::expected(Bytes what) const {
  return refuse(fmt::format("expected {}", what));
}

Result<> Tokens::over_limit(std::size_t most, Bytes what) const {
  return refuse(fmt::format("a path may have at most {} {}", most, what));
}

Bytes Tokens::read_name() {
  peek();
  std::size_t size = 0;
  while (size < rest_.size() && kIsNameCharacter[static_cast<unsigned char>(rest_[size])]) ++size;
  return take(size);
}

std::optional<std::int64_t> Tokens::read_index() {
  std::int64_t index = peek() == '-' ? INT64_MIN : INT64_MAX;
  const char* const end = std::from_chars(rest_.data(), rest_.data() + rest_.size(), index).ptr;
  if (take(static_cast<std::size_t>(end - rest_.data())).empty()) return std::nullopt;
  return index;
}

Result<Bytes> Tokens::read_string() {
  const char quote = take(1)[0];
  const Bytes from = rest_;
  std::string string, room;
  while (!rest_.starts_with(quote)) {
    if (rest_.empty()) return expected("a closing quote");
    if (rest_[0] == '\\') {
      take(1);
      if (!rest_.starts_with(quote) && !rest_.starts_with('\\'))
        return expected("a quote or another backslash after the backslash");
    }
    string += take(1)[0];
  }
  take(1);
  const Bytes spelling = documents::spell(string, room);
  if (from.starts_with(spelling)) return from.substr(0, spelling.size());
  return Bytes(path_.names.emplace_front(spelling));
}

Result<Operand> Tokens::read_constant() {
  if (is_at_quote()) {
    TRY(const Bytes spelling, read_string());
    return Operand{Document::of_spelling(spelling)};
  }
  if (peek() == '[' || peek() == '{') {
    path_.uses_newer_syntax = true;
    documents::Builder builder({});  // the limit on members makes a secret unnecessary
    TRY_DO(read_value(builder));
    return Operand{Document(builder.value())};
  }
  const Bytes from = rest_;
  TRY(const Scalar scalar, read_scalar());
  const Bytes text = from.substr(0, from.size() - rest_.size());
  const bool is_negative_integer = text[0] == '-' && text.find_first_of(".eE") == Bytes::npos;
  return Operand{.constant = Document(scalar.value()),
                 .is_below_integers = is_negative_integer && !scalar.value().is_integer()};
}

Result<Scalar> Tokens::read_scalar() {
  if (accept("null")) return Scalar();
  if (accept("true")) return Scalar::boolean(true);
  if (accept("false")) return Scalar::boolean(false);
  // A sign ends the number unless it follows the 'e', and so does a dot that begins a method.
  const auto is_digit_at = [this](std::size_t i) {
    return i < rest_.size() && rest_[i] >= '0' && rest_[i] <= '9';
  };
  std::size_t size = rest_.starts_with('-') ? 1 : 0;
  for (; size < rest_.size(); ++size) {
    const bool follows_e = size > 0 && (rest_[size - 1] | 32) == 'e';
    if (!is_digit_at(size) && !Bytes(follows_e ? "+-" : ".eE").contains(rest_[size])) break;
    if (rest_[size] == '.' && is_call_at(rest_.substr(size + 1))) break;
  }
  const Bytes number = rest_.substr(0, size);
  const auto reads_as = [&](auto& value) {
    const auto [end, error] = std::from_chars(number.data(), number.data() + number.size(), value);
    return error == std::errc() && end == number.data() + number.size() && accept(number);
  };
  if (std::int64_t integer = 0; reads_as(integer)) return Scalar::integer(integer);
  if (std::uint64_t natural = 0; reads_as(natural)) return Scalar::natural(natural);
  if (double real = 0; reads_as(real)) return Scalar::real(real);
  return expected("'@', '$', a function or a constant");
}

Result<> Tokens::read_value(documents::Builder& to) {
  TRY_DO(count_part());
  if (is_at_quote()) {
    TRY(const Bytes spelling, read_string());
    to.string(spelling);
    return {};
  }
  const bool is_object = accept("{");
  if (!is_object && !accept("[")) {
    TRY(const Scalar scalar, read_scalar());
    add_scalar(to, scalar.value());
    return {};
  }
  if (to.depth() == kNestedParenthesesMax)
    return over_limit(kNestedParenthesesMax, "levels in a constant");
  to.open(is_object ? documents::Kind::object : documents::Kind::array);
  for (bool is_first = true; !accept(is_object ? "}" : "]"); is_first = false) {
    if (!is_first && !accept(",")) return expected(is_object ? "',' or '}'" : "',' or ']'");
    if (is_object) {
      TRY_DO(count(members_, kConstantMembersMax, "members in its constants"));
      if (!is_at_quote()) return expected("a quoted name");
      TRY(const Bytes name, read_string());
      if (!accept(":")) return expected("':'");
      to.name(name);
    }
    TRY_DO(read_value(to));
  }
  to.close();
  return {};
}

}  // namespace banyan::json_path
