// The grammar of paths, filters and expressions.
#include <fmt/core.h>

#include "data/json_path/functions.h"
#include "data/json_path/path.h"
#include "data/json_path/tokens.h"
#include "json/utf8.h"

namespace banyan::json_path {

namespace {

constexpr std::size_t kPatternsMax = 32;

struct Comparison {
  Bytes token;
  Condition::Kind kind;
  bool is_negated = false;
};
constexpr Comparison kSymbols[] = {
    {"==", Condition::Kind::equal},   {"!=", Condition::Kind::equal, true},
    {"<=", Condition::Kind::at_most}, {">=", Condition::Kind::at_least},
    {"<", Condition::Kind::less},     {">", Condition::Kind::greater},
    {"=~", Condition::Kind::matches}};
constexpr Comparison kWords[] = {{"in", Condition::Kind::member},
                                 {"nin", Condition::Kind::member, true},
                                 {"subsetof", Condition::Kind::subset},
                                 {"anyof", Condition::Kind::overlaps},
                                 {"noneof", Condition::Kind::overlaps, true},
                                 {"size", Condition::Kind::sized},
                                 {"sizeof", Condition::Kind::sized},
                                 {"empty", Condition::Kind::empty}};

const Comparison* word_operator_at(Bytes text) {
  const auto* const found = std::ranges::find(kWords, word_at(text), &Comparison::token);
  return found != std::end(kWords) ? found : nullptr;
}

// The first name after '@' or '$' needs no dot, and names may consist of the characters of
// operators. Such a token is an operator if an operand follows it.
bool is_operator_at(Bytes text) {
  const bool is_spaced = text.starts_with(' ');
  text = without_spaces(text);
  const auto is_operand_at = [&](std::size_t at, Bytes no_operand) {
    const Bytes next = without_spaces(text.substr(at));
    return !next.empty() && !no_operand.contains(next[0]);
  };
  if (const Comparison* const word = word_operator_at(text)) {
    const std::size_t size = word->token.size();
    return is_spaced && text.find_first_of(" [@(", size) == size &&
           is_operand_at(size, ".=!<>&|)]");
  }
  if (text.empty() || !Bytes("*+-/%").contains(text[0])) return false;
  if (word_operator_at(without_spaces(text.substr(1))) != nullptr) return false;
  const bool ends_name = text[0] == '*' || text.find_first_of(" @(", 1) == 1;
  return ends_name && is_operand_at(1, ".[=!<>&|)],");
}

// Returns whether the text begins in a way in which no legacy path can. "-$.a" is a legacy path.
bool begins_expression(Bytes text) {
  if (!text.starts_with('-') && !text.starts_with('+'))
    return text.starts_with('(') || is_call_at(text);
  const Bytes rest = without_spaces(text.substr(1));
  return rest.starts_with('(') || (rest.starts_with('$') && text[1] == ' ');
}

class PathReader {
 public:
  explicit PathReader(Path& path) : path_(path), in_(path) {}

  Result<> read(bool is_expression) {
    std::optional<Operand> first;
    if (is_expression) {
      path_.is_legacy = false;
    } else {
      if (!path_.is_legacy) in_.take(1);
      path_.segments.reserve(4);
      TRY_DO(read_segments(path_.segments));
      if (path_.segments.empty() && !is_at_method()) return in_.expected("a name");
      if (in_.rest().empty()) return {};
      first = Operand{.segments = std::exchange(path_.segments, {}), .is_from_root = true};
    }
    TRY(Operand whole, read_sum(std::move(first)));
    if (!in_.rest().empty())
      return in_.expected("one of the following: '.', '[', an operator, the end of the path");
    // A write to the root can be logged as it was received, so "($)" must not count as the root.
    if (whole.is_from_root && !whole.segments.empty()) {
      path_.segments = std::move(whole.segments);
    } else {
      path_.projection = std::make_unique<Operand>(std::move(whole));
      path_.is_legacy = false;
    }
    return {};
  }

 private:
  bool is_at_method() { return in_.peek() == '.' && is_call_at(in_.rest().substr(1)); }

  Result<> read_segments(Segments& to) {
    while (!is_at_method()) {
      const bool is_recursive = in_.accept("..");
      const bool has_dot = is_recursive || in_.accept(".");
      const std::size_t first = to.size();
      if (in_.accept("[")) {
        TRY_DO(read_bracket(to));
        if (!in_.accept("]")) return in_.expected("']'");
      } else if ((!has_dot && first != 0) || !read_bare(to)) {
        return has_dot ? in_.expected("a name, '*' or '['") : Result<>();
      }
      to[first].is_recursive = is_recursive;
      to[first].alternatives = static_cast<std::uint32_t>(to.size() - first);
      TRY_DO(in_.count_part());
    }
    return {};
  }

  bool read_bare(Segments& to) {
    if (in_.accept("*")) {
      to.emplace_back();
      return true;
    }
    const Bytes name = in_.read_name();
    if (!name.empty()) to.push_back({.kind = Segment::Kind::name, .name = name});
    path_.uses_newer_syntax |= filters_ > 0 && name.ends_with('~');
    return !name.empty();
  }

  Result<> read_bracket(Segments& to) {
    if (in_.peek() == '*' && read_bare(to)) return {};
    if (in_.accept("?")) {
      TRY_DO(in_.count(filters_, kNestedFiltersMax, "nested filters"));
      TRY(const Condition* const condition, read_list(Condition::Kind::any));
      --filters_;
      to.push_back({.kind = Segment::Kind::filter, .condition = condition});
      return {};
    }
    for (bool is_first = true;; is_first = false) {
      if (in_.is_at_quote()) {
        TRY(const Bytes name, in_.read_string());
        to.push_back({.kind = Segment::Kind::name, .name = name});
      } else {
        const std::optional<std::int64_t> index = in_.read_index();
        if (is_first && in_.accept(":")) return read_slice(index.value_or(0), to);
        if (!index) return in_.expected("an index, a slice, a quoted name, '*' or a filter");
        to.push_back({.kind = Segment::Kind::index, .index = *index});
      }
      if (!in_.accept(",")) return {};
      TRY_DO(in_.count_part());
    }
  }

  Result<> read_slice(std::int64_t start, Segments& to) {
    const std::int64_t stop = in_.read_index().value_or(INT64_MAX);
    const std::int64_t step = in_.accept(":") ? in_.read_index().value_or(1) : 1;
    if (step < 1) return in_.expected("a positive step");
    to.push_back({.kind = Segment::Kind::slice, .index = start, .stop = stop, .step = step});
    return {};
  }

  // Reads conditions that are joined by "||", or by "&&", which binds more tightly.
  Result<Condition*> read_list(Condition::Kind kind) {
    const bool is_any = kind == Condition::Kind::any;
    Condition list{.kind = kind};
    Condition* part = nullptr;
    do {
      TRY(part, is_any ? read_list(Condition::Kind::all) : read_negation());
      list.parts.push_back(part);
    } while (in_.accept(is_any ? "||" : "&&"));
    return list.parts.size() == 1 ? part : &path_.conditions.emplace_front(std::move(list));
  }

  Result<Condition*> read_negation() {
    bool is_negated = false;
    for (; in_.accept("!"); is_negated = !is_negated) path_.uses_newer_syntax = true;
    TRY(Condition* const test, read_test());
    test->is_negated ^= is_negated;
    return test;
  }

  // Parentheses around one operand can also be the beginning of a calculation or a comparison.
  Result<Condition*> read_test() {
    TRY_DO(in_.count_part());
    Condition* test = nullptr;
    std::optional<Operand> first;
    if (in_.accept("(")) {
      TRY_DO(open_parenthesis());
      TRY(test, read_list(Condition::Kind::any));
      TRY_DO(close_parenthesis());
      if (test->kind != Condition::Kind::exists || test->is_negated) return test;
      path_.uses_newer_syntax |= !Bytes("&|)]").contains(in_.peek());
      first = std::move(test->left);
    } else {
      test = &path_.conditions.emplace_front();
    }
    TRY(test->left, read_sum(std::move(first)));
    const Comparison* const comparison = read_comparison();
    if (comparison == nullptr) return test;
    test->kind = comparison->kind;
    test->is_negated = comparison->is_negated;
    TRY(test->right, read_sum());
    if (test->kind == Condition::Kind::matches) {
      TRY(test->pattern, compile_constant(test->right));
    }
    return test;
  }

  const Comparison* read_comparison() {
    for (const Comparison& its : kSymbols)
      if (in_.accept(its.token)) return &its;
    const Comparison* const word = word_operator_at(in_.rest());
    if (word != nullptr) in_.take(word->token.size());
    path_.uses_newer_syntax |= word != nullptr;
    return word;
  }

  Result<std::optional<Pattern>> compile_constant(const Operand& operand) {
    const documents::Value constant = operand.constant.root();
    if (!constant || !constant.is(documents::Kind::string)) return std::optional<Pattern>();
    TRY_DO(in_.count(patterns_, kPatternsMax, "regular expressions"));
    TRY(Pattern pattern, Pattern::compile(constant.spelling()));
    return std::optional(std::move(pattern));
  }

  Result<> open_parenthesis() {
    return in_.count(parentheses_, kNestedParenthesesMax, "nested parentheses");
  }
  Result<> close_parenthesis() {
    --parentheses_;
    return in_.accept(")") ? Result<>() : in_.expected("')'");
  }

  // Replaces the operand by a call that has it as its first argument.
  Result<> pass_to(Function function, Operand& operand) {
    path_.uses_newer_syntax = true;
    Operand call{.function = function};
    call.arguments.push_back(std::move(operand));
    operand = std::move(call);
    return in_.count(calls_, kCallsMax, "calculations and function calls");
  }

  // `first` is the beginning of the expression, if that has been read already.
  Result<Operand> read_sum(std::optional<Operand> first = {}) {
    TRY(Operand sum, read_product(std::move(first)));
    while (in_.peek() == '+' || in_.peek() == '-') {
      TRY_DO(pass_to(in_.take(1) == "+" ? Function::add : Function::subtract, sum));
      TRY(sum.arguments.emplace_back(), read_product({}));
    }
    return sum;
  }

  Result<Operand> read_product(std::optional<Operand> first) {
    TRY(Operand product, first ? read_methods(*std::move(first)) : read_factor());
    while (Bytes("*/%").contains(in_.peek())) {
      const char symbol = in_.take(1)[0];
      TRY_DO(pass_to(symbol == '*'   ? Function::multiply
                     : symbol == '/' ? Function::divide
                                     : Function::remainder,
                     product));
      TRY(product.arguments.emplace_back(), read_factor());
    }
    return product;
  }

  Result<Operand> read_factor() {
    const char sign = in_.peek();
    const bool is_number = in_.rest().substr(0, 2).find_first_of("0123456789.") != Bytes::npos;
    const bool has_sign = sign == '+' || (sign == '-' && !is_number);
    if (has_sign) in_.take(1);
    TRY(Operand primary, read_primary());
    TRY(Operand factor, read_methods(std::move(primary)));
    if (has_sign) TRY_DO(pass_to(sign == '+' ? Function::plus : Function::minus, factor));
    return factor;
  }

  Result<Operand> read_primary() {
    if (in_.peek() == '@' || in_.peek() == '$') {
      Operand operand{.is_from_root = in_.take(1) == "$"};
      path_.uses_newer_syntax |= word_operator_at(without_spaces(in_.rest())) != nullptr;
      if (!is_operator_at(in_.rest())) TRY_DO(read_segments(operand.segments));
      return operand;
    }
    if (is_call_at(in_.rest())) return read_call({});
    if (!in_.accept("(")) return in_.read_constant();
    path_.uses_newer_syntax = true;
    TRY_DO(open_parenthesis());
    TRY(Operand inner, read_sum());
    TRY_DO(close_parenthesis());
    return inner;
  }

  Result<Operand> read_methods(Operand receiver) {
    if (in_.accept("~")) {
      TRY_DO(pass_to(Function::keys, receiver));
      return receiver;
    }
    while (is_at_method()) {
      in_.take(1);
      TRY(receiver, read_call(std::move(receiver)));
    }
    return receiver;
  }

  // The receiver of a method is its first argument.
  Result<Operand> read_call(std::optional<Operand> receiver) {
    in_.peek();
    const Bytes name = word_at(in_.rest());
    const Signature* const signature = find_function(name);
    if (signature == nullptr)
      return in_.refuse(fmt::format("there is no function '{}'", name.substr(0, 64)));
    in_.take(name.size());
    in_.accept("(");
    TRY_DO(open_parenthesis());
    const bool is_method = receiver.has_value();
    Operand call = is_method ? *std::move(receiver) : Operand();
    TRY_DO(pass_to(signature->function, call));
    if (!is_method) call.arguments.clear();
    for (bool is_first = true; is_first ? in_.peek() != ')' : in_.accept(","); is_first = false) {
      TRY_DO(in_.count_part());
      TRY(call.arguments.emplace_back(), read_sum());
    }
    TRY_DO(close_parenthesis());
    if (!signature->takes(call.arguments.size()))
      return in_.refuse(fmt::format("wrong number of arguments for the function '{}'", name));
    if (call.function == Function::match || call.function == Function::search) {
      TRY(call.pattern, compile_constant(call.arguments[1]));
    }
    return call;
  }

  Path& path_;
  Tokens in_;
  std::size_t patterns_ = 0, filters_ = 0, parentheses_ = 0, calls_ = 0;
};

}  // namespace

Result<Path> parse_path(Bytes text, Projections projections) {
  Path path{text, text != "$" && !text.starts_with("$.") && !text.starts_with("$[")};
  if (text == "$" || text == ".") return path;
  const bool is_ascii = std::ranges::all_of(text, [](unsigned char c) { return c < 128; });
  if (!is_ascii && !json::is_utf8(text)) return fail("invalid path: it is not valid UTF-8");
  TRY_DO(PathReader(path).read(path.is_legacy && begins_expression(text)));
  // In a text that has turned out to be a projection, "-$" is a sign and the root, and no name.
  const Bytes after_sign =
      text.substr(text.starts_with('-') || text.starts_with('+') ? 1 : text.size());
  if (path.projection != nullptr &&
      (after_sign.starts_with("$.") || after_sign.starts_with("$["))) {
    path = {text};
    TRY_DO(PathReader(path).read(true));
  }
  if (path.projection != nullptr && projections == Projections::refused)
    return fail(
        "computed/projection expressions are only supported by JSON.GET/JSON.MGET/JSON.RESP");
  return path;
}

}  // namespace banyan::json_path
