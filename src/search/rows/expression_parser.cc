// Parses expressions by the precedence of their operators.
#include <fmt/core.h>

#include <charconv>

#include "search/rows/expression.h"
#include "search/text/words.h"

namespace banyan::search {
namespace {

class ExpressionParser {
 public:
  ExpressionParser(Bytes text, const FindSlot& find_slot)
      : text_(text), rest_(text), find_slot_(find_slot) {}

  Result<Expression> parse() {
    TRY(Expression whole, parse_above(0));
    if (!trim(rest_).empty()) return error("an operator");
    return whole;
  }

 private:
  using Kind = Expression::Kind;
  struct Operator {
    Bytes text;
    int precedence;
    Kind kind;
  };
  static constexpr int kOfNegation = 3, kOfPower = 7;
  static constexpr Operator kOperators[] = {
      {"||", 1, Kind::either},    {"&&", 2, Kind::both},       {"==", 4, Kind::equal},
      {"!=", 4, Kind::unequal},   {"<=", 4, Kind::at_most},    {">=", 4, Kind::at_least},
      {"<", 4, Kind::less},       {">", 4, Kind::greater},     {"+", 5, Kind::sum},
      {"-", 5, Kind::difference}, {"*", 6, Kind::product},     {"/", 6, Kind::quotient},
      {"%", 6, Kind::remainder},  {"^", kOfPower, Kind::power}};

  std::unexpected<Error> error(Bytes expected) const {
    return fail(Errc::custom,
                fmt::format("Syntax error at offset {} of the expression: expected {}",
                            text_.size() - rest_.size(), expected));
  }
  static std::unexpected<Error> too_large() {
    return fail(fmt::format("an expression may have at most {} parts and {} levels",
                            kExpressionPartsMax, kExpressionDepthMax));
  }
  bool sees(Bytes token) {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size()));
    return rest_.starts_with(token);
  }
  bool take(Bytes token) {
    if (!sees(token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }
  static Result<> add_operand(Expression& to, Expression operand) {
    to.depth = std::max(to.depth, operand.depth + 1);
    to.operands.push_back(std::move(operand));
    return to.depth > kExpressionDepthMax ? too_large() : Result<>();
  }

  // Parses operands that are joined by operators of a higher precedence than this.
  Result<Expression> parse_above(int precedence) {
    if (++nesting_ > kExpressionDepthMax || ++parts_ > kExpressionPartsMax) return too_large();
    TRY(Expression left, parse_operand());
    while (true) {
      const Operator* const found =
          std::ranges::find_if(kOperators, [&](const Operator& each) { return sees(each.text); });
      if (found == std::end(kOperators) || found->precedence <= precedence) break;
      rest_.remove_prefix(found->text.size());
      TRY(Expression right, parse_above(found->precedence - int{found->precedence == kOfPower}));
      // A chain of || or && is one node, so that long lists of alternatives stay within the depth.
      if (left.kind != found->kind || found->precedence > kOfNegation) {
        Expression joined{found->kind};
        TRY_DO(add_operand(joined, std::move(left)));
        left = std::move(joined);
      }
      TRY_DO(add_operand(left, std::move(right)));
    }
    --nesting_;
    return left;
  }

  Result<Expression> parse_operand() {
    if (take("(")) {
      TRY(Expression inner, parse_above(0));
      if (!take(")")) return error("')'");
      return inner;
    }
    if (take("!")) {
      Expression negation{Kind::negation};
      TRY(Expression inner, parse_above(kOfNegation));
      TRY_DO(add_operand(negation, std::move(inner)));
      return negation;
    }
    if (take("@")) {
      const std::string name = take_name();
      if (name.empty()) return error("the name of a property");
      TRY(const std::size_t slot, find_slot_(name));
      return Expression{Kind::property, Value::of_text(name), slot};
    }
    if (sees("\"") || sees("'")) return parse_string();
    if (const std::optional<double> number = take_number())
      return Expression{Kind::constant, Value::of_number(*number)};
    const std::string name = take_name();
    if (name == "NULL") return Expression{Kind::constant, Value::null()};
    if (name.empty()) return error("a value, a property or a function");
    if (!take("("))
      return error(fmt::format("a value, a property or a function. Unknown symbol '{}'",
                               name.substr(0, 128)));
    return parse_call(name);
  }

  std::string take_name() {
    std::size_t size = 0;
    while (size < rest_.size() && (is_word_byte(rest_[size]) || rest_[size] == '\\'))
      size = std::min(size + (rest_[size] == '\\' ? 2 : 1), rest_.size());
    const Bytes name = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return unescaped(name);
  }

  std::optional<double> take_number() {
    const Bytes text = rest_.substr(rest_.starts_with('+') ? 1 : 0);
    double number = 0;
    const auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (problem != std::errc() || number != number) return std::nullopt;
    rest_ = text.substr(static_cast<std::size_t>(end - text.data()));
    return number;
  }

  Result<Expression> parse_string() {
    std::size_t end = 1;
    while (end < rest_.size() && rest_[end] != rest_[0]) end += rest_[end] == '\\' ? 2U : 1U;
    if (end >= rest_.size()) return error("the end of the string");
    Expression constant{Kind::constant, Value::of_text(unescaped(rest_.substr(1, end - 1)))};
    rest_.remove_prefix(end + 1);
    return constant;
  }

  Result<Expression> parse_call(Bytes name) {
    Expression call{.kind = Kind::call, .function = find_function(name)};
    if (call.function == nullptr)
      return fail(Errc::custom, fmt::format("Unknown function name '{}'", name.substr(0, 128)));
    while (!take(")")) {
      if (!call.operands.empty() && !take(",")) return error("',' or ')'");
      TRY(Expression argument, parse_above(0));
      TRY_DO(add_operand(call, std::move(argument)));
    }
    if (call.operands.size() < call.function->least || call.operands.size() > call.function->most)
      return fail(fmt::format("wrong number of arguments for the function '{}'", name));
    if (const Bytes property = call.function->last_property; !property.empty()) {
      TRY(const std::size_t slot, find_slot_(property));
      TRY_DO(add_operand(call, {Kind::property, Value::of_text(std::string(property)), slot}));
    }
    return call;
  }

  const Bytes text_;
  Bytes rest_;
  const FindSlot& find_slot_;
  std::size_t nesting_ = 0, parts_ = 0;
};

}  // namespace

Result<Expression> parse_expression(Bytes text, const FindSlot& find_slot) {
  return ExpressionParser(text, find_slot).parse();
}

}  // namespace banyan::search
