// The commands that read the elements of an array or describe it.
#include <fmt/core.h>

#include "commands/arrays/arguments.h"
#include "commands/arrays/families.h"

namespace banyan::arrays {

using namespace commands;

namespace {

void reply_at(resp::ReplyWriter& reply, const Array& array, Index index) {
  const Cell* const cell = array.find(index);
  cell != nullptr ? reply_cell(reply, *cell) : reply.null();
}

// Writes a value or a null for each index. The caller has limited the range.
void reply_positions(resp::ReplyWriter& reply, const Array& array, Range range) {
  std::uint64_t written = 0;
  walk(array, range, [&](Index index, Cell cell) {
    const std::uint64_t position = range.is_backwards() ? range.from - index : index - range.from;
    for (; written < position; ++written) reply.null();
    reply_cell(reply, cell);
    ++written;
    return true;
  });
  for (; written <= range.high() - range.low(); ++written) reply.null();
}

Result<> arget(Call& call) {
  TRY(const Array* array, find_array(call));
  TRY(const Index index, parse_index(call.arg(2)));
  reply_at(call.reply, *array, index);
  return {};
}

Result<> armget(Call& call) {
  TRY(const Array* array, find_array(call));
  call.reply.array(call.size() - 2);
  for (const Bytes word : call.words.subspan(2)) {
    TRY(const Index index, parse_index(word));
    reply_at(call.reply, *array, index);
  }
  return {};
}

Result<> argetrange(Call& call) {
  constexpr std::uint64_t kPositionsMax = 1'000'000;
  TRY(const Range range, parse_range(call, 2));
  TRY(const Array* array, find_array(call));
  const std::uint64_t count = range.high() - range.low() + 1;
  if (count > kPositionsMax)
    return fail(fmt::format("range exceeds maximum of {} items", kPositionsMax));
  call.reply.array(count);
  reply_positions(call.reply, *array, range);
  return {};
}

Result<> arscan(Call& call) {
  TRY(const Range range, parse_range(call, 2));
  if (call.size() != 4 && call.size() != 6) return wrong_number_of_arguments(call);
  std::uint64_t limit = UINT64_MAX, count = 0;
  if (call.size() == 6) {
    if (!call.is(4, "LIMIT")) return fail(Errc::syntax);
    TRY(limit, parse_limit(call, 5));
  }
  TRY(const Array* array, find_array(call));
  const auto elements = call.reply.begin_array();
  walk(*array, range, [&](Index index, Cell cell) {
    reply_element(call.reply, index, cell);
    return ++count < limit;
  });
  call.reply.end_array(elements, count);
  return {};
}

// The positions before the cursor come first, and then those at the end of the array. They are
// no more than the array has elements, but may be empty.
Result<> arlastitems(Call& call) {
  const std::optional<std::int64_t> wanted = parse_int(call.arg(2));
  if (!wanted) return fail("invalid COUNT");
  if (*wanted <= 0) {
    call.reply.array(0);
    return {};
  }
  if (call.size() > 4) return wrong_number_of_arguments(call);
  const bool is_newest_first = call.size() == 4;
  if (is_newest_first && !call.is(3, "REV")) return fail(Errc::syntax);
  TRY(const Array* array, find_array(call));
  const std::uint64_t count = std::min(static_cast<std::uint64_t>(*wanted), array->size());
  const std::uint64_t newer = std::min(count, array->cursor());
  const auto reply_before = [&](std::uint64_t end, std::uint64_t positions) {
    if (positions == 0) return;
    const Index low = end - positions, high = end - 1;
    reply_positions(call.reply, *array, is_newest_first ? Range{high, low} : Range{low, high});
  };
  call.reply.array(count);
  if (is_newest_first) reply_before(array->cursor(), newer);
  reply_before(array->length(), count - newer);
  if (!is_newest_first) reply_before(array->cursor(), newer);
  return {};
}

Result<> arlen(Call& call) {
  TRY(const Array* array, find_array(call));
  reply_unsigned(call.reply, array->length());
  return {};
}

Result<> arcount(Call& call) {
  TRY(const Array* array, find_array(call));
  reply_unsigned(call.reply, array->size());
  return {};
}

Result<> arnext(Call& call) {
  TRY(const Array* array, find_array(call));
  array->cursor() > kIndexMax ? call.reply.null() : reply_unsigned(call.reply, array->cursor());
  return {};
}

// Redis reports how it stores each slice. Here the same fields say how the elements are spread: a
// slice is dense above Redis's default threshold, and its size is then the power of two that
// spans its elements.
void reply_spread(resp::ReplyWriter& reply, const Array& array) {
  constexpr std::uint64_t kSparseMax = 10;
  std::uint64_t dense = 0, dense_size = 0, dense_elements = 0;
  for (std::uint64_t next = 0, length = array.length(); next < length;) {
    const Index first = find_first(array, {next, kIndexMax})->index;
    std::uint64_t count = 0;
    walk(array, {first, first | (kSliceSize - 1)}, [&](Index index, Cell) {
      next = index + 1;
      ++count;
      return true;
    });
    if (count <= kSparseMax) continue;
    ++dense;
    dense_size += std::bit_ceil(next - first);
    dense_elements += count;
  }
  const auto reply_ratio = [&](Bytes name, std::uint64_t total, std::uint64_t parts) {
    reply.bulk(name);
    reply.real(parts == 0 ? 0 : static_cast<double>(total) / static_cast<double>(parts));
  };
  const std::uint64_t sparse = array.slice_count() - dense;
  reply.bulk("dense-slices");
  reply_unsigned(reply, dense);
  reply.bulk("sparse-slices");
  reply_unsigned(reply, sparse);
  reply_ratio("avg-dense-size", dense_size, dense);
  reply_ratio("avg-dense-fill", dense_elements, dense_size);
  reply_ratio("avg-sparse-size", array.size() - dense_elements, sparse);
}

Result<> arinfo(Call& call) {
  constexpr std::size_t kFieldsOfSpread = 5;
  const bool is_full = call.size() == 3 && call.is(2, "FULL");
  if (call.size() > 2 && !is_full) return fail(Errc::syntax);
  TRY(const Array* array, find_array(call));
  if (array->size() == 0) return fail("no such key");
  const std::pair<Bytes, std::uint64_t> fields[] = {
      {"count", array->size()},
      {"len", array->length()},
      {"next-insert-index", array->cursor() > kIndexMax ? 0 : array->cursor()},
      {"slices", array->slice_count()},
      {"directory-size", array->slice_count()},
      {"super-dir-entries", 0},
      {"slice-size", kSliceSize}};
  call.reply.map(std::size(fields) + (is_full ? kFieldsOfSpread : 0));
  for (const auto& [name, number] : fields) {
    call.reply.bulk(name);
    reply_unsigned(call.reply, number);
  }
  if (is_full) reply_spread(call.reply, *array);
  return {};
}

constexpr CommandSpec kTable[] = {
    {.name = "arcount",
     .summary = "Returns the number of elements in an array.",
     .complexity = "O(1)",
     .since = "8.8.0",
     .group = Group::array,
     .arity = exactly(2),
     .flags = Flag::readonly | Flag::fast,
     .keys = kReadsArray,
     .syntax = "key",
     .run = arcount},
    {.name = "arget",
     .summary = "Returns the element of an array at an index.",
     .complexity = "O(1)",
     .since = "8.8.0",
     .group = Group::array,
     .arity = exactly(3),
     .flags = Flag::readonly | Flag::fast,
     .keys = kReadsArray,
     .syntax = "key index:integer",
     .run = arget},
    {.name = "argetrange",
     .summary = "Returns a value or a null for each index in a range of an array.",
     .complexity = "O(N), N being the length of the range.",
     .since = "8.8.0",
     .group = Group::array,
     .arity = exactly(4),
     .flags = Flag::readonly,
     .keys = kReadsArray,
     .syntax = "key start:integer end:integer",
     .run = argetrange},
    {.name = "arinfo",
     .summary = "Describes an array and, with FULL, how its elements are spread.",
     .complexity = "O(1), and O(N) for N elements with FULL.",
     .since = "8.8.0",
     .group = Group::array,
     .arity = at_least(2),
     .flags = Flag::readonly,
     .keys = kReadsArray,
     .syntax = "key [FULL]",
     .run = arinfo},
    {.name = "arlastitems",
     .summary = "Returns the values that were inserted last into an array.",
     .complexity = "O(N), N being the number of values returned.",
     .since = "8.8.0",
     .group = Group::array,
     .arity = at_least(3),
     .flags = Flag::readonly,
     .keys = kReadsArray,
     .syntax = "key count:integer [REV]",
     .run = arlastitems},
    {.name = "arlen",
     .summary = "Returns the highest index of an array plus one.",
     .complexity = "O(1)",
     .since = "8.8.0",
     .group = Group::array,
     .arity = exactly(2),
     .flags = Flag::readonly | Flag::fast,
     .keys = kReadsArray,
     .syntax = "key",
     .run = arlen},
    {.name = "armget",
     .summary = "Returns the elements of an array at several indices.",
     .complexity = "O(1) for each index.",
     .since = "8.8.0",
     .group = Group::array,
     .arity = at_least(3),
     .flags = Flag::readonly | Flag::fast,
     .keys = kReadsArray,
     .syntax = "key index:integer...",
     .run = armget},
    {.name = "arnext",
     .summary = "Returns the index at which ARINSERT would write next.",
     .complexity = "O(1)",
     .since = "8.8.0",
     .group = Group::array,
     .arity = exactly(2),
     .flags = Flag::readonly | Flag::fast,
     .keys = kReadsArray,
     .syntax = "key",
     .run = arnext},
    {.name = "arscan",
     .summary = "Returns the elements in a range of an array, with their indices.",
     .complexity = "O(N), N being the number of elements returned.",
     .since = "8.8.0",
     .group = Group::array,
     .arity = at_least(4),
     .flags = Flag::readonly,
     .keys = kReadsArray,
     .syntax = "key start:integer end:integer [LIMIT limit:integer]",
     .run = arscan},
};
static_assert(valid(kTable));

}  // namespace

Family reading_commands() { return kTable; }

}  // namespace banyan::arrays
