// Property: a saved array is refused, or loads as a value whose own saved form loads and saves
// unchanged, and from which all elements can be removed.
#include "base/check.h"
#include "data/arrays/walk.h"
#include "data/persist/owned_entry.h"
#include "data/values/opaque_body.h"
#include "loaded_value.h"

using namespace banyan;

namespace {

std::string saved_form_of(const store::Entry& entry) {
  std::string saved;
  persist::append_value(saved, entry, persist::Compression::off);
  return saved;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto loaded =
      persist::load_both_ways(persist::RdbType::array, {reinterpret_cast<const char*>(data), size});
  if (!loaded) {
    CHECK(loaded.error().code() == Errc::corrupt || loaded.error().code() == Errc::need_more);
    return 0;
  }
  const std::string saved = saved_form_of(**loaded);
  const auto again = persist::load_both_ways(persist::RdbType::array, saved);
  CHECK(again && saved_form_of(**again) == saved);
  arrays::Array& array = values::ArrayBody::of((*loaded)->body());
  CHECK(array.size() != 0);
  while (const auto element = find_first(array, {array.length() / 2, arrays::kIndexMax}))
    CHECK(array.remove(element->index, element->index) == 1);
  CHECK(array.size() == 0 && array.slice_count() == 0 && array.memory_bytes() == sizeof array);
  return 0;
}
