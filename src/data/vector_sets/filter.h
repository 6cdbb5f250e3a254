// Filter: the expression of VSIM ... FILTER, which chooses elements by their JSON attributes.
//
// Vocabulary   A *selector*, such as `.year`, stands for a member of the attributes. An element
//              does not match if its attributes are not a JSON object, or if any selector finds
//              nothing there, or finds an object.
// Threads      None.
// Failure      compile() names the place of a syntax error. Evaluation cannot fail, because
//              operands are converted as in Redis.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "data/documents/parser.h"

namespace banyan::vector_sets {

class Filter {
 public:
  static Result<Filter> compile(Bytes text);
  bool matches(Bytes attributes, documents::Parser& parser) const;

  struct Operand {
    enum class Kind : std::uint8_t { null, number, text, list };
    Kind kind = Kind::null;
    double number = 0;
    std::string text = {};
    std::shared_ptr<const std::vector<Operand>> items = {};
  };
  using Binary = double (*)(const Operand&, const Operand&);
  // The steps are in postfix order.
  struct Step {
    enum class Kind : std::uint8_t { constant, selector, negation, binary };
    Kind kind;
    Operand operand = {};  // for a selector, the name of the member
    Binary binary = nullptr;
  };

 private:
  std::vector<Step> steps_;
};

}  // namespace banyan::vector_sets
