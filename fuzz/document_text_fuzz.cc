// Properties: a text gets the same verdict and the same value whether it is parsed whole or in
// sections; what is written parses to the same text again; and its parts add up to the whole.
#include "base/check.h"
#include "data/documents/parser.h"
#include "data/documents/text.h"

using namespace banyan;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes input(reinterpret_cast<const char*>(data), size);
  documents::Parser parser({1, 2});
  const auto whole = parser.parse(input),
             cut = parser.parse(input, {.section_bytes = 1 + size % 7});
  CHECK(whole.has_value() == cut.has_value());
  if (!whole) return 0;
  const std::string text = json_of(whole->root());
  CHECK(json_of(cut->root()) == text);
  const auto again = parser.parse(text);
  CHECK(again && json_of(again->root()) == text && are_equal(again->root(), whole->root(), true));
  std::string parts;
  while (parts.size() < text.size())
    append_json_part(parts, whole->root(), parts.size(), 1 + size / 5);
  CHECK(parts == text);
  const auto rounded =
      parser.parse(input, {.precision = static_cast<documents::Precision>(size % 4)});
  CHECK(!rounded || parser.parse(json_of(rounded->root())).has_value());
  return 0;
}
