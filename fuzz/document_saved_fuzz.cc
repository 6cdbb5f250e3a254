// Property: a saved document of any encoding is refused, or loads as one whose text, which the next
// snapshot would hold, parses to the same value. The first byte is the version of the encoding.
#include "base/check.h"
#include "data/documents/parser.h"
#include "data/documents/text.h"
#include "data/persist/rdb_shape.h"
#include "data/values/document_body.h"
#include "loaded_value.h"

using namespace banyan;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::uint64_t id = persist::module_id(name_of(values::Type::document), data[0] % 6);
  const auto entry =
      persist::load_operands(id, {reinterpret_cast<const char*>(data) + 1, size - 1});
  if (!entry) {
    CHECK(entry.error().code() == Errc::corrupt || entry.error().code() == Errc::need_more);
    return 0;
  }
  const documents::Value root = values::DocumentBody::of((*entry)->body());
  const auto again = documents::Parser({3, 4}).parse(json_of(root), {documents::kStoredDepthMax});
  CHECK(again && are_equal(again->root(), root, true));
  return 0;
}
