// Property: a saved series, or a piece of one, is refused, or loads as a series whose samples are
// in order, whose own saved form loads and saves unchanged, and which takes any further sample.
#include "base/check.h"
#include "data/persist/owned_entry.h"
#include "data/persist/rdb_shape.h"
#include "data/time_series/cursor.h"
#include "data/time_series/recipe.h"
#include "data/values/opaque_body.h"
#include "loaded_value.h"

using namespace banyan;
using namespace banyan::time_series;

namespace {

std::string saved_form_of(const store::Entry& entry) {
  std::string saved;
  persist::append_value(saved, entry, persist::Compression::off);
  return saved;
}

void check_samples(Series& series) {
  if (!series.samples().empty())
    (void)series.add({series.samples().last().time / 2, 1}, DuplicatePolicy::sum);
  (void)series.add({kTimestampMax, 2}, DuplicatePolicy::max);
  Timestamp last = -1;
  std::size_t count = 0;
  Cursor cursor(series.samples(), {});
  for (std::span<Sample> some = cursor.next(); !some.empty(); some = cursor.next())
    for (const Sample& each : some) {
      CHECK(std::exchange(last, each.time) < each.time);
      ++count;
    }
  CHECK(count == series.samples().size() && series.erase(0, kTimestampMax) == count);
}

}  // namespace

// The first byte is the version of the saved form, or tells that the rest is a piece.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const Bytes rest(reinterpret_cast<const char*>(data) + 1, size - 1);
  if (data[0] > kSavedVersionMax) {
    Series series = series_from_piece(rest).value_or(Series());
    (void)append_piece(series, rest);
    return check_samples(series), 0;
  }
  const auto loaded =
      persist::load_operands(persist::module_id(name_of(values::Type::time_series), data[0]), rest);
  if (!loaded) {
    CHECK(loaded.error().code() == Errc::corrupt || loaded.error().code() == Errc::need_more);
    return 0;
  }
  const std::string saved = saved_form_of(**loaded);
  const auto again = persist::load_both_ways(persist::RdbType::module_2, saved);
  CHECK(again && saved_form_of(**again) == saved);
  check_samples(values::SeriesBody::of((*loaded)->body()));
  return 0;
}
