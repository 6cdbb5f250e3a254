// The commands that add elements to arrays, and remove them.
#include "commands/json/change.h"
#include "commands/json/families.h"
#include "commands/json/replies.h"

namespace banyan::json_commands {

namespace {

using json_path::clamp_index;

// Returns the numbers of the targets in an order in which no change moves a later target.
std::vector<std::size_t> order_of_changes(const Matches& targets) {
  std::vector<std::size_t> order;
  for (std::size_t i = 0; i < targets.size(); ++i)
    if (targets[i].value) order.push_back(i);
  json_path::ChangeOrder is_before;
  if (order.size() > 1)
    std::ranges::stable_sort(order, std::ref(is_before),
                             [&](std::size_t i) { return targets[i].trail; });
  return order;
}

// Without an index, the values are appended.
Result<> add_elements(Call& call, std::optional<std::int64_t> index) {
  std::vector<Document> elements;
  std::size_t levels = 0, size = 0;
  for (std::size_t i = index ? 4 : 3; i < call.size(); ++i) {
    TRY(elements.emplace_back(), json_arg(call, i));
    levels = std::max(levels, 1 + depth_of(elements.back().root()));
    size += elements.back().root().weight().text;
  }
  TRY(const Path path, path_arg(call, 2));
  Change change(call);
  TRY(const Matches targets, change.open_targets(path, Kind::array));
  const std::vector<std::size_t> order = order_of_changes(targets);
  for (const std::size_t i : order) {
    const auto count = static_cast<std::int64_t>(targets[i].value.count());
    if (index && (*index > count || *index < -count)) return fail("index out of bounds");
    if (!change.fits(targets[i], levels)) return documents::too_deep();
  }
  TRY_DO(change.claim_growth(size, order.size()));
  Counts lengths(targets.size());
  for (const std::size_t i : order) {
    const std::size_t count = change.current(targets[i]).count();
    change.insert(targets[i].location(), count, index ? clamp_index(*index, count) : count,
                  elements);
    lengths[i] = count + elements.size();
  }
  change.finish(call.spec.name);
  if (path.is_legacy && index) lengths.resize(order.back() + 1);
  reply_counts(call, path, lengths);
  return {};
}

Result<> json_arrappend(Call& call) { return add_elements(call, std::nullopt); }

Result<> json_arrinsert(Call& call) {
  TRY(const std::int64_t index, call.int_arg(3));
  return add_elements(call, index);
}

Result<> json_arrpop(Call& call) {
  const bool has_format = call.size() > 3 && call.is(2, "FORMAT");
  const std::size_t at = has_format ? 4 : 2;
  TRY(const Format format,
      has_format ? format_arg(call, 3, Format::strings) : Result<Format>(Format::strings));
  TRY(const Path path, path_arg(call, at));
  if (path.is_legacy && format != Format::strings)
    return fail("Legacy paths are supported only with FORMAT STRINGS");
  Change change(call);
  TRY(const Matches targets, change.open_targets(path, Kind::array));
  const std::vector<std::size_t> order = order_of_changes(targets);
  // Redis takes an index that is no integer for -1. We do not remove an element on such a guess.
  const bool needs_index = call.size() > at + 1 && !order.empty();
  TRY(const std::int64_t index, needs_index ? call.int_arg(at + 1) : Result<std::int64_t>(-1));
  std::vector<Document> popped(targets.size());
  for (const std::size_t i : order) {
    const Value array = change.current(targets[i]);
    if (array.count() == 0) continue;
    const Item item =
        item_at(array, std::min(clamp_index(index, array.count()), array.count() - 1));
    popped[i] = Document(item.value);
    Location location = targets[i].location();
    append_step(location, item);
    change.remove(location);
  }
  if (!path.is_legacy) call.reply.array(popped.size());
  for (const Document& each :
       path.is_legacy ? std::span(&popped[order.back()], 1) : std::span(popped))
    each.root() ? reply_value(call.reply, each.root(), format) : call.reply.null();
  popped.clear();
  change.finish(call.spec.name);
  return {};
}

Result<> json_arrtrim(Call& call) {
  TRY(const std::int64_t start, call.int_arg(3));
  TRY(const std::int64_t stop, call.int_arg(4));
  TRY(const Path path, path_arg(call, 2));
  Change change(call);
  TRY(const Matches targets, change.open_targets(path, Kind::array));
  const std::vector<std::size_t> order = order_of_changes(targets);
  Counts lengths(targets.size());
  for (const std::size_t i : order) {
    const std::size_t count = change.current(targets[i]).count();
    const std::size_t end = std::min(clamp_index(stop, count) + 1, count);
    const std::size_t begin = std::min(clamp_index(start, count), end);
    change.keep_range(targets[i].location(), count, begin, end);
    lengths[i] = end - begin;
  }
  change.finish(call.spec.name);
  if (path.is_legacy) lengths.resize(order.back() + 1);
  reply_counts(call, path, lengths);
  return {};
}

constexpr CommandSpec kTable[] = {
    json_command({.name = "json.arrappend",
                  .summary = "Appends values to the arrays at a path.",
                  .complexity = "O(V+N) for V visited values and new data of size N.",
                  .since = "1.0.0",
                  .arity = at_least(4),
                  .flags = kAddsData,
                  .syntax = "key path value...",
                  .run = json_arrappend}),
    json_command({.name = "json.arrinsert",
                  .summary = "Inserts values before an index of the arrays at a path.",
                  .complexity = "O(V+N) for V visited values and new data of size N.",
                  .since = "1.0.0",
                  .arity = at_least(5),
                  .flags = kAddsData,
                  .syntax = "key path index:integer value...",
                  .run = json_arrinsert}),
    json_command({.name = "json.arrpop",
                  .summary = "Removes and returns one element of each array at a path.",
                  .complexity = "O(V+N) for V visited values and a reply of size N.",
                  .since = "1.0.0",
                  .arity = at_least(2),
                  .flags = Flag::write,
                  .syntax = "key [place: path [index:integer]]",
                  .run = json_arrpop}),
    json_command({.name = "json.arrtrim",
                  .summary = "Keeps only a range of the elements of the arrays at a path.",
                  .complexity = "O(V) for V values that the path visits.",
                  .since = "1.0.0",
                  .arity = exactly(5),
                  .flags = Flag::write,
                  .syntax = "key path start:integer stop:integer",
                  .run = json_arrtrim}),
};
static_assert(valid(kTable));

}  // namespace

commands::Family array_commands() { return kTable; }

}  // namespace banyan::json_commands
