// Property: saved suggestions are refused, or load as a value in which each text completes itself,
// and from which all can be removed.
#include "base/check.h"
#include "data/persist/owned_entry.h"
#include "data/persist/rdb_shape.h"
#include "data/persist/value_module.h"
#include "data/values/opaque_body.h"
#include "loaded_value.h"

using namespace banyan;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::uint64_t id = persist::module_id(name_of(values::Type::suggestions), 1);
  const auto loaded = persist::load_operands(id, {reinterpret_cast<const char*>(data), size});
  if (!loaded) {
    CHECK(loaded.error().code() == Errc::corrupt || loaded.error().code() == Errc::need_more);
    return 0;
  }
  suggestions::Suggestions& all = values::SuggestionsBody::of((*loaded)->body());
  while (all.size() != 0) {
    const std::string text(all.at(all.size() / 2).text);
    const auto found = all.complete(text, all.size() % 2 == 0, all.size());
    CHECK(std::ranges::count(found, text, &suggestions::Suggestion::text) == 1);
    CHECK(all.remove(text));
  }
  return 0;
}
