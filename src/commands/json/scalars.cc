// The commands that change numbers, booleans and strings.
#include <cmath>

#include "commands/json/change.h"
#include "commands/json/families.h"
#include "commands/json/replies.h"
#include "data/documents/spelling.h"

namespace banyan::json_commands {

namespace {

enum class Operation : std::uint8_t { add, multiply, raise };

std::optional<__int128> calculate_exactly(Operation operation, __int128 a, __int128 b) {
  if (operation == Operation::add) return a + b;
  const auto times = [](__int128 x, __int128 y) -> std::optional<__int128> {
    if (std::fabs(static_cast<double>(x) * static_cast<double>(y)) > 1e20) return std::nullopt;
    return x * y;
  };
  if (operation == Operation::multiply) return times(a, b);
  if (b < 0 || b > UINT32_MAX) return std::nullopt;
  // After 70 factors, the result has overflowed, or depends only on whether their number is even.
  std::optional<__int128> power = 1;
  for (__int128 i = b > 70 ? 70 + b % 2 : b; i > 0 && power; --i) power = times(*power, a);
  return power;
}

// As in Redis, only the elements of arrays are calculated in the unsigned range too.
Result<Scalar> calculate(Operation operation, Value a, Value b, bool is_element) {
  if (is_element ? a.is_integer() && b.is_integer() : a.is_int64() && b.is_int64()) {
    const std::optional<__int128> result = calculate_exactly(operation, a.integer(), b.integer());
    if (!result || *result < INT64_MIN || *result > (is_element ? UINT64_MAX : INT64_MAX))
      return fail("numeric overflow");
    return *result < 0 ? Scalar::integer(static_cast<std::int64_t>(*result))
                       : Scalar::natural(static_cast<std::uint64_t>(*result));
  }
  const double result = operation == Operation::add        ? a.real() + b.real()
                        : operation == Operation::multiply ? a.real() * b.real()
                                                           : std::pow(a.real(), b.real());
  if (!std::isfinite(result))
    return fail(is_element && std::isinf(result) ? "numeric overflow" : "result is not a number");
  return Scalar::real(result);
}

// Returns null for a target that is no number. One that is matched twice is changed twice.
Result<std::vector<Scalar>> calculate_all(Operation operation, const Matches& targets, Value by) {
  std::vector<Scalar> results(targets.size());
  const json_path::Repeats repeats(targets);
  for (std::size_t i = 0; i < targets.size(); ++i) {
    Value value = targets[i].value;
    if (!value) continue;
    if (!by.is(Kind::number)) return fail("bad input number");
    if (const std::optional<std::size_t> earlier = repeats.before(i))
      value = results[*earlier].value();
    const json_path::Trail trail = targets[i].trail;
    const bool is_element = !trail.is_root() && trail.last_step().is_int64();
    TRY(results[i], calculate(operation, value, by, is_element));
  }
  return results;
}

Result<> change_numbers(Call& call, Operation operation) {
  const bool is_resp3 = call.reply.protocol() == resp::Protocol::resp3;
  TRY(Path path, path_arg(call, 2));
  path.is_legacy &= !is_resp3;
  Change change(call);
  TRY(Matches targets, change.open_targets(path, Kind::number));
  TRY(const Document by, json_arg(call, 3));
  TRY(const std::vector<Scalar> results, calculate_all(operation, targets, by.root()));
  // Active sites need the increments, so that those of all sites count.
  const bool logs_increments = operation == Operation::add && call.db.context().site != nullptr;
  for (std::size_t i = 0; i < targets.size(); ++i) {
    const Value result = results[i].value();
    if (!std::exchange(targets[i].value, result)) continue;
    logs_increments ? change.update(targets[i].location(), result)
                    : change.replace(targets[i].location(), result);
  }
  change.finish(call.spec.name);
  if (is_resp3) {
    call.reply.array(results.size());
    for (const Scalar& result : results) reply_value(call.reply, result.value(), Format::expand);
  } else {
    path.is_legacy ? reply_text(call.reply, targets.back().value)
                   : reply_text(call.reply, targets, true);
  }
  return {};
}

template <Operation kOperation>
Result<> json_calculate(Call& call) {
  return change_numbers(call, kOperation);
}

Result<> json_toggle(Call& call) {
  TRY(const Path path, path_arg(call, 2));
  Change change(call);
  TRY(const Matches targets, change.open_targets(path, Kind::boolean));
  Counts results(targets.size());
  for (std::size_t i = 0; i < targets.size(); ++i) {
    if (!targets[i].value) continue;
    const bool result = !change.current(targets[i]).boolean();
    change.replace(targets[i].location(), Scalar::boolean(result).value());
    results[i] = result;
  }
  change.finish(call.spec.name);
  path.is_legacy ? call.reply.bulk(results.back() == 1U ? "true" : "false")
                 : reply_counts(call, path, results);
  return {};
}

Result<> json_strappend(Call& call) {
  if (call.size() > 4) return wrong_arity(call);
  TRY(const Path path, json_path::parse_path(call.size() == 4 ? call.arg(2) : "."));
  Change change(call);
  TRY(const Matches targets, change.open_targets(path, Kind::string));
  TRY(const Document suffix, json_arg(call, call.size() - 1));
  // Each change copies its string, also if a union names the same one many times.
  const json_path::Repeats repeats(targets);
  Counts lengths(targets.size());  // until the changes are made, the bytes that each copies
  std::size_t added = 0, places = 0, copied = 0;
  for (std::size_t i = 0; i < targets.size(); ++i) {
    if (!targets[i].value) continue;
    if (!suffix.root().is(Kind::string)) return wrong_kind(Kind::string);
    const std::optional<std::size_t> earlier = repeats.before(i);
    lengths[i] =
        earlier ? *lengths[*earlier] + suffix.root().text_size() : targets[i].value.text_size();
    copied += *lengths[i];
    added = suffix.root().spelling().size();
    ++places;
  }
  TRY_DO(change.claim_growth(added, places));
  if (copied > bytes_allowed(change.root()))
    return fail("the path names the same strings too often");
  std::string joined, room;
  for (std::size_t i = 0; i < targets.size(); ++i) {
    if (!targets[i].value) continue;
    joined.assign(change.current(targets[i]).spelling()).append(suffix.root().spelling());
    change.update(targets[i].location(), Document::of_spelling(joined).root());
    lengths[i] = documents::unspell(joined, room).size();
  }
  change.finish(call.spec.name);
  reply_counts(call, path, lengths);
  return {};
}

constexpr CommandSpec kTable[] = {
    json_command({.name = "json.numincrby",
                  .summary = "Adds a number to the numbers at a path.",
                  .complexity = "O(V) for V values that the path visits.",
                  .since = "1.0.0",
                  .arity = exactly(4),
                  .flags = Flag::write,
                  .syntax = "key path value:double",
                  .run = json_calculate<Operation::add>}),
    json_command({.name = "json.nummultby",
                  .summary = "Multiplies the numbers at a path by a number.",
                  .complexity = "O(V) for V values that the path visits.",
                  .since = "1.0.0",
                  .arity = exactly(4),
                  .flags = Flag::write,
                  .syntax = "key path value:double",
                  .run = json_calculate<Operation::multiply>}),
    json_command({.name = "json.numpowby",
                  .summary = "Raises the numbers at a path to a power.",
                  .complexity = "O(V) for V values that the path visits.",
                  .since = "1.0.0",
                  .arity = exactly(4),
                  .flags = Flag::write,
                  .syntax = "key path value:double",
                  .run = json_calculate<Operation::raise>}),
    json_command({.name = "json.strappend",
                  .summary = "Appends a JSON string to the strings at a path.",
                  .complexity = "O(V+N) for V visited values and strings of size N.",
                  .since = "1.0.0",
                  .arity = at_least(3),
                  .flags = kAddsData,
                  .syntax = "key [path] value",
                  .run = json_strappend}),
    json_command({.name = "json.toggle",
                  .summary = "Inverts the booleans at a path.",
                  .complexity = "O(V) for V values that the path visits.",
                  .since = "2.0.0",
                  .arity = exactly(3),
                  .flags = Flag::write,
                  .syntax = "key path",
                  .run = json_toggle}),
};
static_assert(valid(kTable));

}  // namespace

commands::Family scalar_commands() { return kTable; }

}  // namespace banyan::json_commands
