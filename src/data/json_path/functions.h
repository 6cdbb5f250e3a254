// The functions and operators of expressions, apart from comparisons and regular expressions.
//
// Vocabulary   The *elements* of a term are those of its only value, if that is an array. They are
//              its values if it has several, or if it is a list.
// Threads      None; pure functions.
// Failure      Arguments of the wrong kind, a division by zero and a number that is too large give
//              a term without values. If the work is used up, the result means nothing.
#pragma once

#include <span>

#include "data/json_path/path.h"
#include "data/json_path/term.h"

namespace banyan::json_path {

struct Signature {
  Bytes name;
  Function function;
  std::size_t arguments = 1;  // 0 stands for one or more

  bool takes(std::size_t count) const { return arguments == 0 ? count > 0 : count == arguments; }
};
const Signature* find_function(Bytes name);

// The result takes over the values of the arguments that it needs.
Term apply_function(Function function, std::span<Term> arguments, Work& work);

// Tests the conditions that are written as words, such as "in" and "subsetof".
bool are_related(Condition::Kind kind, const Term& left, const Term& right, Work& work);

}  // namespace banyan::json_path
