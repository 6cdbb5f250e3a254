#include "data/vector_sets/filter.h"

#include <algorithm>
#include <cctype>
#include <cmath>
#include <cstdlib>
#include <map>

#include "base/number.h"
#include "data/documents/spelling.h"
#include "data/vector_sets/attributes.h"

namespace banyan::vector_sets {

// The items of a list, sorted for `in`. A text equals a number if it converts to that number.
struct Filter::Items {
  std::vector<std::string> texts;
  std::vector<double> numbers, numbers_of_texts;
  bool has_null = false;
};

namespace {

using Operand = Filter::Operand;
using Step = Filter::Step;
using Kind = Operand::Kind;

Operand of_number(double number) { return {Kind::number, number}; }

double number_of(const Operand& operand) {
  return operand.kind == Kind::text ? parse_double(operand.text).value_or(0) : operand.number;
}

Operand of_list(std::vector<Operand> operands) {
  auto items = std::make_shared<Filter::Items>();
  for (Operand& each : operands) {
    if (each.kind == Kind::null) {
      items->has_null = true;
    } else if (each.kind == Kind::text) {
      items->numbers_of_texts.push_back(number_of(each));
      items->texts.push_back(std::move(each.text));
    } else {
      items->numbers.push_back(each.number);
    }
  }
  std::ranges::sort(items->texts);
  std::ranges::sort(items->numbers);
  std::ranges::sort(items->numbers_of_texts);
  return {.kind = Kind::list, .items = std::move(items)};
}

bool is_true(const Operand& operand) {
  return operand.kind == Kind::list || operand.number != 0 || !operand.text.empty();
}

bool are_equal(const Operand& a, const Operand& b) {
  if (a.kind == Kind::null || b.kind == Kind::null) return a.kind == b.kind;
  return a.kind == Kind::text && b.kind == Kind::text ? a.text == b.text
                                                      : number_of(a) == number_of(b);
}

// A list contains a value if are_equal() holds for any of its items.
bool is_in(const Operand& a, const Operand& b) {
  if (b.kind != Kind::list)
    return a.kind == Kind::text && b.kind == Kind::text && b.text.contains(a.text);
  if (a.kind == Kind::null) return b.items->has_null;
  const auto is_among = [&](const std::vector<double>& numbers) {
    return !numbers.empty() && !std::isnan(a.number) &&
           std::ranges::binary_search(numbers, number_of(a));
  };
  return is_among(b.items->numbers) ||
         (a.kind == Kind::text ? std::ranges::binary_search(b.items->texts, a.text)
                               : is_among(b.items->numbers_of_texts));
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
  std::map<Bytes, std::size_t> members;  // their numbers, by name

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
    steps.push_back({.kind = Step::Kind::selector,
                     .member = members.try_emplace(name, members.size()).first->second});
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

// In a string that is not valid JSON, a backslash only protects the next character, unless that
// stands for a line end or a tab.
std::string text_of(Bytes quoted, documents::Parser& parser) {
  const Bytes inner = quoted.substr(1, quoted.size() - 2);
  if (!inner.contains('\\')) return std::string(inner);
  std::string text;
  if (const Result<documents::Document> parsed = parser.parse(quoted))
    return std::string(documents::unspell(parsed->root().spelling(), text));
  for (std::size_t at = 0; at < inner.size(); ++at) {
    const std::size_t control = inner[at] == '\\' ? Bytes("nrt").find(inner[++at]) : Bytes::npos;
    text += control == Bytes::npos ? inner[at] : "\n\r\t"[control];
  }
  return text;
}

std::optional<Operand> read_operand(AttributeReader& in, documents::Parser& parser,
                                    std::size_t depth = 0) {
  if (const std::optional<Bytes> quoted = in.take_string())
    return Operand{Kind::text, 0, text_of(*quoted, parser)};
  if (const std::string digits(in.take_number()); !digits.empty()) {
    char* end = nullptr;
    const double number = std::strtod(digits.c_str(), &end);  // a huge one becomes infinite
    if (*end != '\0' || digits.starts_with('.')) return std::nullopt;
    return of_number(number);
  }
  if (in.take_word("null")) return Operand();
  if (in.take_word("true")) return of_number(1);
  if (in.take_word("false")) return of_number(0);
  if (depth == documents::kDepthMax || !in.take("[")) return std::nullopt;
  std::vector<Operand> items;
  while (!in.take("]")) {
    if (!items.empty() && !in.take(",")) return std::nullopt;
    std::optional<Operand> item = read_operand(in, parser, depth + 1);
    if (!item) return std::nullopt;
    items.push_back(*std::move(item));
  }
  return of_list(std::move(items));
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
  filter.names_.resize(compiler.members.size());
  for (const auto& [name, number] : compiler.members) filter.names_[number] = name;
  for (const Step& step : filter.steps_) filter.text_bytes_ += step.operand.text.size();
  return filter;
}

std::int64_t Filter::work_for(Bytes attributes) const {
  return static_cast<std::int64_t>(100 + text_bytes_ +
                                   names_.size() * (100 + 4 * attributes.size()) +
                                   steps_.size() * (30 + attributes.size() / 32));
}

bool Filter::matches(Bytes attributes, documents::Parser& parser) const {
  if (attributes.empty()) return false;
  std::vector<Operand> members;
  for (const std::string& name : names_) {
    AttributeReader in(attributes);
    std::optional<Operand> member = in.find_member(name) ? read_operand(in, parser) : std::nullopt;
    if (!member) return false;
    members.push_back(*std::move(member));
  }
  // An entry points to a constant or a member, or else is the result of an operator.
  struct Entry {
    const Operand* given;
    Operand result = {};
    const Operand& operator*() const { return given != nullptr ? *given : result; }
  };
  std::vector<Entry> stack;
  stack.reserve(4);
  for (const Step& step : steps_) {
    if (step.kind == Step::Kind::constant) {
      stack.push_back({&step.operand});
    } else if (step.kind == Step::Kind::selector) {
      stack.push_back({&members[step.member]});
    } else if (step.kind == Step::Kind::negation) {
      stack.back() = {nullptr, of_number(is_true(*stack.back()) ? 0 : 1)};
    } else {
      stack.end()[-2] = {nullptr, of_number(step.binary(*stack.end()[-2], *stack.back()))};
      stack.pop_back();
    }
  }
  return is_true(*stack.back());
}

}  // namespace banyan::vector_sets
