#include "data/vector_sets/filter.h"

#include <algorithm>
#include <cctype>
#include <cmath>

#include "base/number.h"
#include "data/documents/spelling.h"

namespace banyan::vector_sets {
namespace {

using Operand = Filter::Operand;
using Step = Filter::Step;
using Kind = Operand::Kind;

Operand of_number(double number) { return {Kind::number, number}; }
Operand of_list(std::vector<Operand> items) {
  return {.kind = Kind::list, .items = std::make_shared<std::vector<Operand>>(std::move(items))};
}

double number_of(const Operand& operand) {
  return operand.kind == Kind::text ? parse_double(operand.text).value_or(0) : operand.number;
}

bool is_true(const Operand& operand) {
  return operand.kind == Kind::list || operand.number != 0 || !operand.text.empty();
}

bool are_equal(const Operand& a, const Operand& b) {
  if (a.kind == Kind::null || b.kind == Kind::null) return a.kind == b.kind;
  return a.kind == Kind::text && b.kind == Kind::text ? a.text == b.text
                                                      : number_of(a) == number_of(b);
}

bool is_in(const Operand& a, const Operand& b) {
  if (b.kind == Kind::list)
    return std::ranges::any_of(*b.items, [&](const Operand& each) { return are_equal(a, each); });
  return a.kind == Kind::text && b.kind == Kind::text && b.text.contains(a.text);
}

template <auto kFunction>
double on_numbers(const Operand& a, const Operand& b) {
  return static_cast<double>(kFunction(number_of(a), number_of(b)));
}
template <auto kFunction>
double on_truths(const Operand& a, const Operand& b) {
  return kFunction(is_true(a), is_true(b)) ? 1 : 0;
}
template <auto kFunction, bool kWanted>
double on_operands(const Operand& a, const Operand& b) {
  return kFunction(a, b) == kWanted ? 1 : 0;
}
double to_the_power(double base, double exponent) { return std::pow(base, exponent); }
double rest_of(double dividend, double divisor) { return std::fmod(dividend, divisor); }

struct Operator {
  Bytes token;
  unsigned precedence;
  Filter::Binary apply;
};
constexpr unsigned kOfPower = 5, kOfNegation = 6;
// A token comes before the shorter ones with which it begins.
constexpr Operator kOperators[] = {
    {"**", kOfPower, on_numbers<to_the_power>},    {"*", 4, on_numbers<std::multiplies<>{}>},
    {"/", 4, on_numbers<std::divides<>{}>},        {"%", 4, on_numbers<rest_of>},
    {"+", 3, on_numbers<std::plus<>{}>},           {"-", 3, on_numbers<std::minus<>{}>},
    {">=", 2, on_numbers<std::greater_equal<>{}>}, {"<=", 2, on_numbers<std::less_equal<>{}>},
    {">", 2, on_numbers<std::greater<>{}>},        {"<", 2, on_numbers<std::less<>{}>},
    {"==", 2, on_operands<are_equal, true>},       {"!=", 2, on_operands<are_equal, false>},
    {"in", 2, on_operands<is_in, true>},           {"and", 1, on_truths<std::logical_and<>{}>},
    {"&&", 1, on_truths<std::logical_and<>{}>},    {"or", 0, on_truths<std::logical_or<>{}>},
    {"||", 0, on_truths<std::logical_or<>{}>},
};

// Each function returns false at an error, and leaves `rest` there.
class Compiler {
 public:
  explicit Compiler(Bytes text) : rest(text) {}

  bool expression(unsigned precedence_min, unsigned depth) {
    constexpr unsigned kDepthMax = 200;
    if (depth > kDepthMax || !operand(depth)) return false;
    for (;;) {
      const Operator* const next = std::ranges::find_if(
          kOperators, [&](const Operator& each) { return ahead().starts_with(each.token); });
      if (next == std::end(kOperators) || next->precedence < precedence_min) return true;
      (void)take(next->token);
      if (!expression(next->precedence + (next->precedence == kOfPower ? 0 : 1), depth + 1))
        return false;
      steps.push_back({.kind = Step::Kind::binary, .binary = next->apply});
    }
  }

  Bytes ahead() {
    return rest = rest.substr(std::min(rest.find_first_not_of(" \t\r\n\f\v"), rest.size()));
  }

  Bytes rest;
  std::vector<Step> steps;

 private:
  bool take(Bytes token) {
    if (!ahead().starts_with(token)) return false;
    rest.remove_prefix(token.size());
    return true;
  }

  bool operand(unsigned depth) {
    if (take("(")) return expression(0, depth + 1) && take(")");
    if (take("!") || take("not")) {
      if (!expression(kOfNegation, depth + 1)) return false;
      steps.push_back({Step::Kind::negation});
      return true;
    }
    if (rest.starts_with('.')) return selector();
    Operand value;
    if (!(take("[") ? list(value) : scalar(value))) return false;
    steps.push_back({Step::Kind::constant, std::move(value)});
    return true;
  }

  bool selector() {
    const auto is_of_name = [](unsigned char c) { return std::isalnum(c) || c == '_' || c == '-'; };
    const Bytes name(rest.begin() + 1, std::find_if_not(rest.begin() + 1, rest.end(), is_of_name));
    if (name.empty()) return false;
    steps.push_back({Step::Kind::selector, {.text = std::string(name)}});
    rest.remove_prefix(1 + name.size());
    return true;
  }

  bool list(Operand& value) {
    std::vector<Operand> items;
    while (!take("]"))
      if (!scalar(items.emplace_back()) || !(take(",") || rest.starts_with(']'))) return false;
    value = of_list(std::move(items));
    return true;
  }

  bool scalar(Operand& value) {
    if (take("null")) return true;
    if (rest.starts_with('"') || rest.starts_with('\'')) return string(value);
    const Bytes digits = rest.substr(0, rest.find_first_not_of("0123456789.eE", 1));
    const std::optional<double> number = parse_double(digits);
    if (!number || digits.starts_with('+')) return false;
    value = of_number(*number);
    return take(digits);
  }

  // A backslash is kept, unless it protects the quote.
  bool string(Operand& value) {
    value.kind = Kind::text;
    for (std::size_t at = 1; at < rest.size(); ++at) {
      if (rest[at] == rest[0]) return take(rest.substr(0, at + 1));
      if (rest[at] == '\\' && at + 1 < rest.size() && rest[++at] != rest[0]) value.text += '\\';
      value.text += rest[at];
    }
    return false;
  }
};

std::optional<Operand> operand_of(documents::Value value) {
  using documents::Kind;
  if (value.is(Kind::null)) return Operand();
  if (value.is(Kind::boolean)) return of_number(value.boolean() ? 1 : 0);
  if (value.is(Kind::number)) return of_number(value.real());
  if (value.is(Kind::object)) return std::nullopt;
  if (std::string room; value.is(Kind::string))
    return Operand{Operand::Kind::text, 0, std::string(documents::unspell(value.spelling(), room))};
  std::vector<Operand> items;
  for (const documents::Item& item : documents::Items(value)) {
    std::optional<Operand> each = operand_of(item.value);
    if (!each) return std::nullopt;
    items.push_back(*std::move(each));
  }
  return of_list(std::move(items));
}

std::optional<Operand> member_of(documents::Value object, Bytes name) {
  for (const documents::Item& item : documents::Items(object))
    if (item.name.spelling() == name) return operand_of(item.value);
  return std::nullopt;
}

}  // namespace

Result<Filter> Filter::compile(Bytes text) {
  constexpr std::size_t kShownBytesMax = 200;
  Compiler compiler(text);
  if (!compiler.expression(0, 0) || !compiler.ahead().empty())
    return fail(
        "syntax error in FILTER expression near: " +
        std::string((compiler.rest.empty() ? text : compiler.rest).substr(0, kShownBytesMax)));
  Filter filter;
  filter.steps_ = std::move(compiler.steps);
  return filter;
}

bool Filter::matches(Bytes attributes, documents::Parser& parser) const {
  if (attributes.empty()) return false;
  documents::Document document;
  std::vector<Operand> stack;
  for (const Step& step : steps_) {
    if (step.kind == Step::Kind::constant) {
      stack.push_back(step.operand);
    } else if (step.kind == Step::Kind::negation) {
      stack.back() = of_number(is_true(stack.back()) ? 0 : 1);
    } else if (step.kind == Step::Kind::binary) {
      stack.end()[-2] = of_number(step.binary(stack.end()[-2], stack.back()));
      stack.pop_back();
    } else {
      if (!document.root()) {
        Result<documents::Document> parsed = parser.parse(attributes);
        if (!parsed || !parsed->root().is(documents::Kind::object)) return false;
        document = *std::move(parsed);
      }
      std::optional<Operand> member = member_of(document.root(), step.operand.text);
      if (!member) return false;
      stack.push_back(*std::move(member));
    }
  }
  return is_true(stack.back());
}

}  // namespace banyan::vector_sets
