// The part of YAML that Twemproxy's files are written in: sections, each with keys, whose values
// are texts or lists of texts.
//
//   name:
//     key: value
//     key:
//      - value
//
// Vocabulary   A section may also be a single value: `workers: 4`.
// Invariants   No value is empty. Names and keys may be repeated, and the caller has to check that.
// Threads      A pure function.
// Failure      An error names the line. All other YAML is refused: several documents, directives,
//              lists and maps in brackets, tags, anchors, and deeper nesting.
#pragma once

#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace banyan::proxy {

struct Text {
  std::string text;
  int line = 0;
};

struct Entry {
  Text key;
  std::vector<Text> values = {};
  bool is_list = false;
};

struct Section {
  Text name;
  std::vector<Entry> entries = {};
  std::string value = {};  // if this is set, there are no entries
};

Result<std::vector<Section>> read_sections(Bytes yaml);

// Returns an error such as "line 7: no such key".
std::unexpected<Error> fail_at(int line, Bytes why);

}  // namespace banyan::proxy
