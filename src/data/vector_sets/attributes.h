// AttributeReader: finds a member in the attributes of an element, which are meant to be a JSON
// object.
//
// How it works  Nothing validates attributes, and programs write such things as NaN there. As in
//               Redis, the text is read only up to the member. Of the values before it, only the
//               ends are looked for.
// Threads       None.
#pragma once

#include <optional>

#include "base/bytes.h"

namespace banyan::vector_sets {

class AttributeReader {
 public:
  explicit AttributeReader(Bytes text) : rest_(text) {}

  // Moves to the value of the first member with this name. Returns false if there is none, or if
  // the text before it cannot be read.
  bool find_member(Bytes name);

  // Each of these skips white space. It then takes its token, if that comes next.
  bool take(Bytes token);
  bool take_word(Bytes word);          // the same if a delimiter follows
  std::optional<Bytes> take_string();  // returns it with its quotes and escapes
  Bytes take_number();                 // returns any run of the characters of numbers

 private:
  void skip_space();
  bool skip_value();
  bool skip_to_closing(char opening, char closing);

  Bytes rest_;
};

}  // namespace banyan::vector_sets
