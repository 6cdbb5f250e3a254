// Property: a filter of VSIM is refused, or its negation never matches the same attributes. The
// first line is the filter, and the rest are the attributes.
#include "base/check.h"
#include "data/vector_sets/filter.h"

using namespace banyan;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes input(reinterpret_cast<const char*>(data), size);
  const Bytes text = input.substr(0, input.find('\n')), attributes = input.substr(text.size());
  const auto filter = vector_sets::Filter::compile(text);
  const auto negation = vector_sets::Filter::compile("not (" + std::string(text) + ")");
  if (!filter || !negation) return 0;
  documents::Parser parser({1, 2});
  CHECK(!(filter->matches(attributes, parser) && negation->matches(attributes, parser)));
  return 0;
}
