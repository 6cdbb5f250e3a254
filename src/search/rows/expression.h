// Expression: a formula of APPLY or FILTER, such as `@price * 2 > 10 && exists(@name)`.
//
// Vocabulary   A *property* is a name after '@'. It stands for the cell at some slot of a row.
// Threads      None; a value.
// Failure      An error of the parser names the offset. The evaluation fails if an operand is
//              missing or has the wrong type.
#pragma once

#include <functional>

#include "search/rows/functions.h"

namespace banyan::search {

inline constexpr std::size_t kExpressionPartsMax = 4096, kExpressionDepthMax = 128;

struct Expression {
  enum class Kind : std::uint8_t {
    constant,
    property,
    call,
    negation,
    either,
    both,
    equal,
    unequal,
    less,
    at_most,
    greater,
    at_least,
    sum,
    difference,
    product,
    quotient,
    remainder,
    power
  };

  Kind kind = Kind::constant;
  Value constant = {};  // for a property, its name
  std::size_t slot = 0;
  const Function* function = nullptr;
  std::vector<Expression> operands = {};
  std::size_t depth = 0;  // of the deepest operand, plus one
};

using FindSlot = std::function<Result<std::size_t>(Bytes property)>;
Result<Expression> parse_expression(Bytes text, const FindSlot& find_slot);

Result<Value> evaluate(const Expression& expression, const Row& row);
// The same for the FILTER of an index, in which a comparison with a missing property is false.
bool admits(const Expression& expression, const Row& row);
// Returns the number of operators and operands.
std::size_t size_of(const Expression& expression);

}  // namespace banyan::search
