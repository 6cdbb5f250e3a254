// The commands that change an array. Each checks all its arguments first.
#include <vector>

#include "commands/arrays/arguments.h"
#include "commands/arrays/families.h"
#include "data/values/opaque_body.h"

namespace banyan::arrays {

using namespace commands;

namespace {

using values::ArrayBody;

// A new array must get an element before the command ends.
Result<Array*> open_array(Call& call) {
  TRY(store::Entry* const entry, call.db.open(call.key(), ArrayBody::kType));
  return &ArrayBody::of(entry->body());
}

Result<> finish_change(Call& call, std::uint64_t answer) {
  call.db.changed(call.key(), EventKind::array, call.spec.name);
  reply_unsigned(call.reply, answer);
  return {};
}

bool has_room(std::uint64_t from, std::size_t count) { return count <= UINT64_MAX - from; }

// Returns the number of new elements.
std::uint64_t set_run(Array& array, Index from, std::span<const Bytes> texts) {
  const std::uint64_t before = array.size();
  for (const Bytes text : texts) array.set(from++, Cell::of(text));
  return array.size() - before;
}

Result<> arset(Call& call) {
  TRY(const Index from, parse_index(call.arg(2)));
  if (!has_room(from, call.size() - 3)) return fail("array index overflow");
  TRY(Array* const array, open_array(call));
  return finish_change(call, set_run(*array, from, call.words.subspan(3)));
}

Result<> armset(Call& call) {
  if (call.size() % 2 != 0) return wrong_number_of_arguments(call);
  for (std::size_t i = 2; i < call.size(); i += 2) TRY_DO(parse_index(call.arg(i)));
  TRY(Array* const array, open_array(call));
  const std::uint64_t before = array->size();
  for (std::size_t i = 2; i < call.size(); i += 2)
    array->set(*parse_index(call.arg(i)), Cell::of(call.arg(i + 1)));
  return finish_change(call, array->size() - before);
}

Result<> arinsert(Call& call) {
  TRY(Array* const array, open_array(call));
  const std::span<const Bytes> texts = call.words.subspan(2);
  if (!has_room(array->cursor(), texts.size())) return fail("insert index overflow");
  set_run(*array, array->cursor(), texts);
  array->seek(array->cursor() + texts.size());
  return finish_change(call, array->cursor() - 1);
}

Result<> arring(Call& call) {
  const std::optional<std::int64_t> wanted = parse_int(call.arg(2));
  if (!wanted) return fail("invalid size");
  if (*wanted <= 0) return fail("size must be positive");
  const auto size = static_cast<std::uint64_t>(*wanted);
  TRY(Array* const array, open_array(call));
  array->fit_ring(size);
  for (const Bytes text : call.words.subspan(3)) {
    const Index index = array->cursor() < size ? array->cursor() : array->cursor() % size;
    array->set(index, Cell::of(text));
    array->seek(index + 1);
  }
  return finish_change(call, array->cursor() - 1);
}

Result<> arseek(Call& call) {
  TRY(const std::uint64_t cursor, parse_index(call.arg(2), kIndexMax + 1));
  TRY(const Database::Place place, call.db.place(call.key(), ArrayBody::kType));
  if (!place) {
    call.reply.integer(0);
    return {};
  }
  ArrayBody::of(call.db.writable(place)->body()).seek(cursor);
  return finish_change(call, 1);
}

Result<> remove_ranges(Call& call, std::span<const Range> ranges) {
  TRY(const Database::Place place, call.db.place(call.key(), ArrayBody::kType));
  const Array* const old = place ? &ArrayBody::of(place.entry()->body()) : nullptr;
  const auto has_elements = [old](Range range) { return find_first(*old, range).has_value(); };
  if (old == nullptr || std::ranges::none_of(ranges, has_elements)) {
    call.reply.integer(0);
    return {};
  }
  // If one range covers the whole array, the key is deleted as it is, and freed in the background.
  const Range whole = {find_first(*old, {})->index, old->length() - 1};
  const auto covers_all = [whole](Range range) {
    return range.low() <= whole.from && range.high() >= whole.to;
  };
  const std::uint64_t size = old->size();
  std::uint64_t removed = size;
  if (std::ranges::none_of(ranges, covers_all)) {
    Array& array = ArrayBody::of(call.db.writable(place)->body());
    for (const Range range : ranges) array.remove(range.low(), range.high());
    removed -= array.size();
  }
  if (removed == size) call.db.erase(call.key());
  TRY_DO(finish_change(call, removed));
  if (removed == size) call.db.notify(call.key(), EventKind::generic, "del");
  return {};
}

Result<> ardel(Call& call) {
  std::vector<Range> ranges;
  for (const Bytes word : call.words.subspan(2)) {
    TRY(const Index index, parse_index(word));
    ranges.push_back({index, index});
  }
  return remove_ranges(call, ranges);
}

Result<> ardelrange(Call& call) {
  if (call.size() % 2 != 0) return wrong_number_of_arguments(call);
  std::vector<Range> ranges;
  for (std::size_t i = 2; i < call.size(); i += 2) {
    TRY(const Range range, parse_range(call, i));
    ranges.push_back(range);
  }
  return remove_ranges(call, ranges);
}

constexpr KeySpecs kUpdatesArray = {key_at(1, KeyFlag::rw | KeyFlag::update)};
constexpr KeySpecs kErasesFromArray = {key_at(1, KeyFlag::rw | KeyFlag::erase)};

constexpr CommandSpec kTable[] = {
    {.name = "ardel",
     .summary = "Deletes elements of an array, and with the last one its key.",
     .complexity = "O(1) for each index.",
     .since = "8.8.0",
     .group = Group::array,
     .arity = at_least(3),
     .flags = Flag::write | Flag::fast,
     .keys = kErasesFromArray,
     .syntax = "key index:integer...",
     .run = ardel},
    {.name = "ardelrange",
     .summary = "Deletes the elements in ranges of an array, and with the last one its key.",
     .complexity = "O(N), N being the number of elements deleted.",
     .since = "8.8.0",
     .group = Group::array,
     .arity = at_least(4),
     .flags = Flag::write,
     .keys = kErasesFromArray,
     .syntax = "key <range: start:integer end:integer> ...",
     .run = ardelrange},
    {.name = "arinsert",
     .summary = "Writes values at the cursor of an array, and returns the last index written.",
     .complexity = "O(1) for each value.",
     .since = "8.8.0",
     .group = Group::array,
     .arity = at_least(3),
     .flags = Flag::write | Flag::deny_oom | Flag::fast,
     .keys = kUpdatesArray,
     .syntax = "key value...",
     .run = arinsert},
    {.name = "armset",
     .summary = "Sets elements of an array, and returns the number of new ones.",
     .complexity = "O(1) for each value.",
     .since = "8.8.0",
     .group = Group::array,
     .arity = at_least(4),
     .flags = Flag::write | Flag::deny_oom | Flag::fast,
     .keys = kUpdatesArray,
     .syntax = "key <data: index:integer value> ...",
     .run = armset},
    {.name = "arring",
     .summary = "Writes values at the cursor of an array, which wraps around at a size.",
     .complexity = "O(1) for each value, and O(N) for N elements if the size has changed.",
     .since = "8.8.0",
     .group = Group::array,
     .arity = at_least(4),
     .flags = Flag::write | Flag::deny_oom,
     .keys = kUpdatesArray,
     .syntax = "key size:integer value...",
     .run = arring},
    {.name = "arseek",
     .summary = "Moves the cursor of an array.",
     .complexity = "O(1)",
     .since = "8.8.0",
     .group = Group::array,
     .arity = exactly(3),
     .flags = Flag::write | Flag::fast,
     .keys = kUpdatesArray,
     .syntax = "key index:integer",
     .run = arseek},
    {.name = "arset",
     .summary = "Sets consecutive elements of an array, and returns the number of new ones.",
     .complexity = "O(1) for each value.",
     .since = "8.8.0",
     .group = Group::array,
     .arity = at_least(4),
     .flags = Flag::write | Flag::deny_oom | Flag::fast,
     .keys = kUpdatesArray,
     .syntax = "key index:integer value...",
     .run = arset},
};
static_assert(valid(kTable));

}  // namespace

Family changing_commands() { return kTable; }

}  // namespace banyan::arrays
