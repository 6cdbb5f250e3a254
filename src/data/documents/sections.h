// Sections: cuts a JSON text at commas, and completes each part with brackets. For example,
// {"a":[1,2],"b":3} may become {"a":[1]} and {"":[2],"b":3}.
//
// Invariants   The text is valid exactly if all its sections are.
// Threads      None.
#pragma once

#include <string>

#include "base/bytes.h"

namespace banyan::documents {

class Sections {
 public:
  struct Section {
    Bytes text;  // valid until the next call
    // The levels of containers that have begun in an earlier section, and that end in a later one.
    std::size_t continued = 0, unfinished = 0;
  };

  explicit Sections(Bytes text) : rest_(text) {}

  bool at_end() const { return rest_.empty(); }
  // Cuts at the first suitable comma after `bytes_min`. If there is none before `bytes_max`, the
  // text of the result is empty, and the object is of no further use.
  Section next(std::size_t bytes_min, std::size_t bytes_max);

 private:
  std::size_t find_cut(Bytes text, std::size_t bytes_min);

  Bytes rest_;
  std::string open_;  // the brackets that are open where `rest_` begins
  std::string section_;
};

}  // namespace banyan::documents
