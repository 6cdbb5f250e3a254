// Properties: any bytes load as a stream or are refused; what has loaded can be walked both ways,
// agrees with its own counters, takes changes, and comes back the same when it is written, in
// pieces of any size.
#include <cstdint>
#include <string>

#include "base/check.h"
#include "data/persist/value_stream.h"
#include "data/values/stream.h"
#include "loaded_value.h"

namespace {

using namespace banyan;
using namespace banyan::persist;
using namespace banyan::values;

std::uint64_t walk(const StreamValue& stream, bool reverse) {
  StreamReader reader(stream, kStreamIdMin, kStreamIdMax, reverse);
  StreamEntry::Room room;
  std::uint64_t count = 0;
  for (; reader.next(); ++count)
    for (std::uint64_t i = 0; i < reader.entry().pairs; ++i) reader.entry().next_pair(room);
  return count;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  constexpr RdbType kTypes[] = {RdbType::stream_with_producers, RdbType::stream_with_released,
                                RdbType::stream_listpacks_3, RdbType::stream_listpacks,
                                RdbType::stream_listpacks_2};
  const auto entry = load_both_ways(kTypes[data[0] % std::size(kTypes)],
                                    {reinterpret_cast<const char*>(data) + 1, size - 1});
  if (!entry) return 0;
  StreamValue* const stream = &Stream::of((*entry)->body());
  CHECK(walk(*stream, false) == stream->size());
  CHECK(walk(*stream, true) == stream->size());
  std::string written;
  ValueProgress progress;
  do {
    progress.work = 1 + size % 64 * 40;
  } while (!append_stream(written, *stream, Compression::off, progress));
  const auto again = load_both_ways(rdb_type(**entry), written);
  CHECK(again && Stream::of((*again)->body()).size() == stream->size());

  const Bytes words[] = {"field", "value"};
  if (const auto id = StreamValue::next_id(stream->last_id(), 0)) stream->append(*id, words, {});
  const StreamId first[] = {stream->first_id()};
  const std::uint64_t before = stream->size();
  CHECK(stream->erase(first) == (before == 0 ? 0U : 1U));
  stream->trim({.by = StreamTrim::By::length, .length = before / 2});
  CHECK(walk(*stream, true) == stream->size());
  return 0;
}
