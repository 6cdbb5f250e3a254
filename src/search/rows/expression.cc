#include "search/rows/expression.h"

#include <fmt/core.h>

#include <cmath>

namespace banyan::search {
namespace {

using Operation = Expression::Kind;

// A number is compared with a text as a number. The result is nullopt if the text spells none.
std::optional<int> compare_operands(const Value& a, const Value& b) {
  const bool has_number = a.is(Value::Kind::number) || b.is(Value::Kind::number);
  if (a.kind == b.kind || !has_number || !a.has_content() || !b.has_content()) return compare(a, b);
  const std::optional<double> x = a.as_number(), y = b.as_number();
  if (!x || !y) return std::nullopt;
  return compare(Value::of_number(*x), Value::of_number(*y));
}

Result<Value> apply_comparison(Operation kind, const Value& a, const Value& b) {
  const std::optional<int> order = compare_operands(a, b);
  if (kind == Operation::equal) return Value::of_truth(order == 0);
  if (kind == Operation::unequal) return Value::of_truth(order != 0);
  if (!order) return fail("a number cannot be compared with a value that is not a number");
  if (kind == Operation::less) return Value::of_truth(*order < 0);
  if (kind == Operation::at_most) return Value::of_truth(*order <= 0);
  return Value::of_truth(kind == Operation::greater ? *order > 0 : *order >= 0);
}

Result<Value> apply_arithmetic(Operation kind, const Value& a, const Value& b) {
  const std::optional<double> x = a.as_number(), y = b.as_number();
  if (!x || !y) return fail("an operand of an arithmetic operator is not a number");
  if (kind == Operation::sum) return Value::of_number(*x + *y);
  if (kind == Operation::difference) return Value::of_number(*x - *y);
  if (kind == Operation::product) return Value::of_number(*x * *y);
  if (kind == Operation::quotient) return Value::of_number(*x / *y);
  return Value::of_number(kind == Operation::power ? std::pow(*x, *y) : std::fmod(*x, *y));
}

Result<Value> apply_function(const Expression& call, const Row& row) {
  if (call.function->run == nullptr) {
    TRY(const Value condition, evaluate(call.operands[0], row));
    return evaluate(call.operands[condition.is_true() ? 1 : 2], row);
  }
  std::vector<Value> arguments;
  std::size_t bytes = 0;
  for (const Expression& operand : call.operands) {
    const bool may_be_missing = call.function->takes_missing && operand.kind == Operation::property;
    TRY(Value argument, may_be_missing ? cell(row, operand.slot) : evaluate(operand, row));
    bytes += arguments.empty() ? 0 : argument.text.size();
    if (bytes > kComputedTextMax) return fail("the arguments of a function exceed 16 MiB");
    arguments.push_back(std::move(argument));
  }
  return call.function->run(arguments);
}

}  // namespace

Result<Value> evaluate(const Expression& expression, const Row& row) {
  const Operation kind = expression.kind;
  if (kind == Operation::constant) return expression.constant;
  if (kind == Operation::call) return apply_function(expression, row);
  if (kind == Operation::property) {
    if (const Value& value = cell(row, expression.slot); !value.is(Value::Kind::missing))
      return value;
    return fail(fmt::format("a document has no value for @{}; test for that with exists()",
                            expression.constant.text));
  }
  if (kind == Operation::either || kind == Operation::both) {
    for (const Expression& operand : expression.operands) {
      TRY(const Value value, evaluate(operand, row));
      if (value.is_true() == (kind == Operation::either)) return Value::of_truth(value.is_true());
    }
    return Value::of_truth(kind == Operation::both);
  }
  TRY(const Value left, evaluate(expression.operands[0], row));
  if (kind == Operation::negation) return Value::of_truth(!left.is_true());
  TRY(const Value right, evaluate(expression.operands[1], row));
  return kind < Operation::sum ? apply_comparison(kind, left, right)
                               : apply_arithmetic(kind, left, right);
}

bool admits(const Expression& expression, const Row& row) {
  const auto holds = [&row](const Expression& operand) { return admits(operand, row); };
  if (expression.kind == Operation::either) return std::ranges::any_of(expression.operands, holds);
  if (expression.kind == Operation::both) return std::ranges::all_of(expression.operands, holds);
  if (expression.kind == Operation::negation) return !holds(expression.operands[0]);
  const Result<Value> value = evaluate(expression, row);
  return value && value->is_true();
}

std::size_t size_of(const Expression& expression) {
  std::size_t size = 1;
  for (const Expression& operand : expression.operands) size += size_of(operand);
  return size;
}

}  // namespace banyan::search
