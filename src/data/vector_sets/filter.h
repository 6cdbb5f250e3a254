// Filter: the expression of VSIM ... FILTER, which chooses elements by their JSON attributes.
//
// Vocabulary   A *selector*, such as `.year`, stands for a member of the attributes (attributes.h).
//              An element does not match if any selector finds nothing there, or finds an object.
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
  // Returns about the nanoseconds that matches() takes.
  std::int64_t work_for(Bytes attributes) const;

  struct Items;
  struct Operand {
    enum class Kind : std::uint8_t { null, number, text, list };
    Kind kind = Kind::null;
    double number = 0;
    std::string text = {};
    std::shared_ptr<const Items> items = {};
  };
  using Binary = double (*)(const Operand&, const Operand&);
  // The steps are in postfix order.
  struct Step {
    enum class Kind : std::uint8_t { constant, selector, negation, binary };
    Kind kind;
    Operand operand = {};
    std::size_t member = 0;  // of a selector, among the names
    Binary binary = nullptr;
  };

 private:
  std::vector<Step> steps_;
  std::vector<std::string> names_;  // of the members, each once
  std::size_t text_bytes_ = 0;      // of the constants outside lists
};

}  // namespace banyan::vector_sets
