#include "data/json_path/path.h"

#include <fmt/core.h>

#include <charconv>

#include "data/documents/spelling.h"
#include "json/utf8.h"

namespace banyan::json_path {

namespace {

using documents::Document;
using documents::Scalar;

constexpr std::size_t kPatternsMax = 32;

// The characters of a name without quotes. Redis allows only those of ASCII.
constexpr auto kIsNameCharacter = [] {
  std::array<bool, 256> is{};
  for (unsigned c = 0; c < is.size(); ++c)
    is[c] = c >= 128 || (c >= '0' && c <= '9') || ((c | 32) >= 'a' && (c | 32) <= 'z');
  for (const char c : Bytes("-_`~+#%$^/:")) is[static_cast<unsigned char>(c)] = true;
  return is;
}();

// Spaces may stand between any two tokens.
class PathReader {
 public:
  explicit PathReader(Path& path) : path_(path), rest_(path.text) {}

  Result<> read() {
    if (!path_.is_legacy) rest_.remove_prefix(1);
    path_.segments.reserve(4);
    TRY_DO(read_segments(path_.segments));
    if (path_.segments.empty()) return expected("a name");
    return rest_.empty() ? Result<>()
                         : expected("one of the following: '.', '[', the end of the path");
  }

 private:
  std::unexpected<Error> refuse(Bytes why) const {
    return fail(fmt::format("invalid path. Error occurred at position {}: {}",
                            path_.text.size() - rest_.size(), why));
  }
  std::unexpected<Error> expected(Bytes what) const {
    return refuse(fmt::format("expected {}", what));
  }
  Result<> count(std::size_t& used, std::size_t most, Bytes what) const {
    if (++used <= most) return {};
    return refuse(fmt::format("a path may have at most {} {}", most, what));
  }

  char peek() {
    while (rest_.starts_with(' ')) rest_.remove_prefix(1);
    return rest_.empty() ? '\0' : rest_[0];
  }
  bool accept(Bytes token) {
    if (peek() != token[0] || !rest_.starts_with(token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }
  Bytes take(std::size_t size) { return std::exchange(rest_, rest_.substr(size)).substr(0, size); }
  bool is_at_quote() { return peek() == '"' || peek() == '\''; }

  Result<> read_segments(Segments& to) {
    for (;;) {
      const bool is_recursive = accept("..");
      const bool has_dot = is_recursive || accept(".");
      const std::size_t first = to.size();
      if (accept("[")) {
        TRY_DO(read_bracket(to));
        if (!accept("]")) return expected("']'");
      } else if ((!has_dot && first != 0) || !read_bare(to)) {
        return has_dot ? expected("a name, '*' or '['") : Result<>();
      }
      to[first].is_recursive = is_recursive;
      to[first].alternatives = static_cast<std::uint32_t>(to.size() - first);
      TRY_DO(count(parts_, kPartsMax, "parts"));
    }
  }

  bool read_bare(Segments& to) {
    if (accept("*")) {
      to.emplace_back();
      return true;
    }
    std::size_t size = 0;
    while (size < rest_.size() && kIsNameCharacter[static_cast<unsigned char>(rest_[size])]) ++size;
    if (size > 0) to.push_back({.kind = Segment::Kind::name, .name = take(size)});
    return size > 0;
  }

  Result<> read_bracket(Segments& to) {
    if (peek() == '*' && read_bare(to)) return {};
    if (accept("?")) {
      TRY_DO(count(filters_, kNestedFiltersMax, "nested filters"));
      TRY(const Condition* const condition, read_list(Condition::Kind::any));
      --filters_;
      to.push_back({.kind = Segment::Kind::filter, .condition = condition});
      return {};
    }
    for (bool is_first = true;; is_first = false) {
      if (is_at_quote()) {
        TRY(const Bytes name, read_string());
        to.push_back({.kind = Segment::Kind::name, .name = name});
      } else {
        const std::optional<std::int64_t> index = read_index();
        if (is_first && accept(":")) return read_slice(index.value_or(0), to);
        if (!index) return expected("an index, a slice, a quoted name, '*' or a filter");
        to.push_back({.kind = Segment::Kind::index, .index = *index});
      }
      if (!accept(",")) return {};
      TRY_DO(count(parts_, kPartsMax, "parts"));
    }
  }

  Result<> read_slice(std::int64_t start, Segments& to) {
    const std::int64_t stop = read_index().value_or(INT64_MAX);
    const std::int64_t step = accept(":") ? read_index().value_or(1) : 1;
    if (step < 1) return expected("a positive step");
    to.push_back({.kind = Segment::Kind::slice, .index = start, .stop = stop, .step = step});
    return {};
  }

  // An integer beyond 64 bits becomes the nearest one within them.
  std::optional<std::int64_t> read_index() {
    std::int64_t index = peek() == '-' ? INT64_MIN : INT64_MAX;
    const char* const end = std::from_chars(rest_.data(), rest_.data() + rest_.size(), index).ptr;
    if (take(static_cast<std::size_t>(end - rest_.data())).empty()) return std::nullopt;
    return index;
  }

  // Returns the spelling. Only the backslash and the enclosing quote can be escaped.
  Result<Bytes> read_string() {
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

  // Reads conditions that are joined by "||", or by "&&", which binds more tightly.
  Result<const Condition*> read_list(Condition::Kind kind) {
    const bool is_any = kind == Condition::Kind::any;
    Condition list{.kind = kind};
    do {
      TRY(const Condition* const part, is_any ? read_list(Condition::Kind::all) : read_test());
      list.parts.push_back(part);
    } while (accept(is_any ? "||" : "&&"));
    return list.parts.size() == 1 ? list.parts[0]
                                  : &path_.conditions.emplace_front(std::move(list));
  }

  Result<const Condition*> read_test() {
    using enum Condition::Kind;
    static constexpr std::pair<Bytes, Condition::Kind> kOperators[] = {
        {"==", equal}, {"!=", unequal}, {"<=", at_most}, {">=", at_least},
        {"<", less},   {">", greater},  {"=~", matches}};
    TRY_DO(count(parts_, kPartsMax, "parts"));
    if (accept("(")) {
      TRY_DO(count(parentheses_, kNestedParenthesesMax, "nested parentheses"));
      TRY(const Condition* const inner, read_list(any));
      --parentheses_;
      if (!accept(")")) return expected("')'");
      return inner;
    }
    Condition& test = path_.conditions.emplace_front();
    TRY(test.left, read_operand());
    for (const auto& [token, kind] : kOperators)
      if (test.kind == exists && accept(token)) test.kind = kind;
    if (test.kind == exists) return &test;
    TRY(test.right, read_operand());
    const documents::Value constant = test.right.constant.root();
    if (test.kind == matches && constant && constant.is(documents::Kind::string)) {
      TRY_DO(count(patterns_, kPatternsMax, "regular expressions"));
      TRY(test.pattern, Pattern::compile(constant.spelling()));
    }
    return &test;
  }

  Result<Operand> read_operand() {
    if (peek() == '@' || peek() == '$') {
      Operand operand{.is_from_root = take(1) == "$"};
      TRY_DO(read_segments(operand.segments));
      return operand;
    }
    if (is_at_quote()) {
      TRY(const Bytes spelling, read_string());
      return Operand{Document::of_spelling(spelling)};
    }
    const Bytes from = rest_;
    TRY(const Scalar scalar, read_scalar());
    const Bytes text = from.substr(0, from.size() - rest_.size());
    const bool is_negative_integer = text[0] == '-' && text.find_first_of(".eE") == Bytes::npos;
    return Operand{.constant = Document(scalar.value()),
                   .is_below_integers = is_negative_integer && !scalar.value().is_integer()};
  }

  Result<Scalar> read_scalar() {
    if (accept("null")) return Scalar();
    if (accept("true")) return Scalar::boolean(true);
    if (accept("false")) return Scalar::boolean(false);
    const Bytes number = rest_.substr(0, rest_.find_first_not_of("0123456789+-.eE"));
    const auto reads_as = [&](auto& value) {
      const auto [end, error] =
          std::from_chars(number.data(), number.data() + number.size(), value);
      return error == std::errc() && end == number.data() + number.size() && accept(number);
    };
    if (std::int64_t integer = 0; reads_as(integer)) return Scalar::integer(integer);
    if (std::uint64_t natural = 0; reads_as(natural)) return Scalar::natural(natural);
    if (double real = 0; reads_as(real)) return Scalar::real(real);
    return expected("'@', '$', a string, a number, true, false or null");
  }

  Path& path_;
  Bytes rest_;
  std::size_t parts_ = 0, patterns_ = 0, filters_ = 0, parentheses_ = 0;
};

}  // namespace

bool Path::is_static() const {
  return std::ranges::all_of(segments, [](const Segment& its) {
    return its.kind <= Segment::Kind::index && !its.is_recursive && its.alternatives == 1;
  });
}

Result<Path> parse_path(Bytes text) {
  Path path{text, text != "$" && !text.starts_with("$.") && !text.starts_with("$[")};
  if (text == "$" || text == ".") return path;
  const bool is_ascii = std::ranges::all_of(text, [](unsigned char c) { return c < 128; });
  if (!is_ascii && !json::is_utf8(text)) return fail("invalid path: it is not valid UTF-8");
  TRY_DO(PathReader(path).read());
  return path;
}

}  // namespace banyan::json_path
