// Property: a saved vector set is refused, or loads as one in which a search returns as many
// elements as asked for, from which all elements can be removed, and whose own saved form loads
// too.
#include "base/check.h"
#include "data/persist/owned_entry.h"
#include "data/persist/rdb_shape.h"
#include "data/persist/value_module.h"
#include "data/values/opaque_body.h"
#include "data/vector_sets/similar.h"
#include "loaded_value.h"

using namespace banyan;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::uint64_t id = persist::module_id(name_of(values::Type::vector_set), 0);
  const auto loaded = persist::load_operands(id, {reinterpret_cast<const char*>(data), size});
  if (!loaded) {
    CHECK(loaded.error().code() == Errc::corrupt || loaded.error().code() == Errc::need_more);
    return 0;
  }
  const persist::OwnedEntry& entry = *loaded;
  vector_sets::VectorSet& set = values::VectorSetBody::of(entry->body());
  std::string saved;
  persist::ValueProgress progress;
  CHECK(append_module_value(saved, *entry, persist::Compression::off, progress));
  const auto copy = persist::load_both_ways(persist::RdbType::module_2, saved);
  CHECK(copy && values::VectorSetBody::of((*copy)->body()).size() == set.size());
  while (set.size() != 0) {
    CHECK(find_similar(set, set.at(0).vector(), {.count = 1, .extra_width = 0}).size() == 1);
    set.remove(set.at(set.size() / 2));
    set.work();
  }
  return 0;
}
