// Sections: cuts a JSON text at commas as it arrives, and completes each part with brackets. For
// example, {"a":[1,2],"b":3} may become {"a":[1]} and {"":[2],"b":3}.
//
// Invariants   The text is valid exactly if all its sections are. Each byte is looked at once.
// Threads      None.
#pragma once

#include <optional>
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

  explicit Sections(std::size_t bytes_min) : bytes_min_(bytes_min) {}

  // Takes text off `input` up to the first suitable comma after `bytes_min`, or else all of it.
  std::optional<Section> next(Bytes& input);
  // What remains at the end of the text.
  Section last();

 private:
  std::size_t find_cut(Bytes input);
  void begin_section();

  const std::size_t bytes_min_;
  std::string open_;  // the brackets that are open after the bytes so far
  std::string section_;
  std::size_t continued_ = 0;
  bool is_handed_out_ = false;  // section_
  bool is_in_string_ = false, is_escaped_ = false;
  bool ends_item_ = false;  // the last byte that is not blank
};

}  // namespace banyan::documents
