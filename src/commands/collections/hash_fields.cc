#include "commands/collections/hash_fields.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "data/values/field_expiry.h"

namespace banyan::collections {

using namespace commands;
using values::kFieldExpiryMax;

Result<std::span<const Bytes>> fields_arg(const Call& call, std::size_t at, Bytes bad_number) {
  if (at >= call.size() || !call.is(at, "fields"))
    return fail("Mandatory argument FIELDS is missing or not at the right position");
  const auto number = at + 1 < call.size() ? parse_int(call.arg(at + 1)) : std::nullopt;
  if (!number || *number < 1) return fail(std::string(bad_number));
  if (static_cast<std::uint64_t>(*number) != call.size() - at - 2)
    return fail("The `numfields` parameter must match the number of arguments");
  return call.words.subspan(at + 2);
}

Result<> with_options_first(Call& call, std::size_t words_per_field, Result<> (*handler)(Call&)) {
  constexpr Bytes kOptions[] = {"nx", "xx", "gt",   "lt",   "fnx",     "fxx",
                                "ex", "px", "exat", "pxat", "keepttl", "persist"};
  std::size_t at = 2;
  while (at + 1 < call.size() && !call.is(at, "fields")) ++at;
  const std::int64_t number = at + 1 < call.size() ? parse_int(call.arg(at + 1)).value_or(0) : 0;
  if (number < 1 || static_cast<std::uint64_t>(number) >= call.size()) return handler(call);
  const std::size_t end = at + 2 + static_cast<std::size_t>(number) * words_per_field;
  if (end >= call.size() ||
      std::ranges::none_of(kOptions, [&](Bytes name) { return call.is(end, name); }))
    return handler(call);
  std::vector<Bytes> words(call.words.begin(), call.words.end());
  std::rotate(words.begin() + static_cast<std::ptrdiff_t>(at),
              words.begin() + static_cast<std::ptrdiff_t>(end), words.end());
  const std::span<const Bytes> received = std::exchange(call.words, words);
  Result<> result = handler(call);
  call.words = received;
  return result;
}

Result<UnixMs> field_time(const Call& call, Bytes text, FieldTimeUnit unit,
                          FieldTimeOrigin origin) {
  const auto amount = parse_int(text);
  if (!amount) return fail(Errc::not_an_integer);
  if (*amount < 0) return fail("invalid expire time, must be >= 0");
  const UnixMs base = origin == FieldTimeOrigin::now ? call.now() : 0;
  const auto factor = static_cast<std::int64_t>(unit);
  if (*amount > kFieldExpiryMax / factor || *amount * factor > kFieldExpiryMax - base) {
    if (call.is_replayed()) return kFieldExpiryMax;
    return fail(fmt::format("invalid expire time in '{}' command", call.spec.name));
  }
  return *amount * factor + base;
}

void log_fields(Call& call, Bytes name, std::initializer_list<Bytes> middle,
                std::span<const Bytes> fields) {
  if (fields.empty()) return;
  std::vector<Bytes> words = {name, call.key().text};
  words.insert(words.end(), middle.begin(), middle.end());
  words.insert(words.end(), fields.begin(), fields.end());
  call.effects().instead(words);
}

void log_expiry(Call& call, UnixMs at, std::span<const Bytes> fields) {
  log_fields(call, "HPEXPIREAT", {std::to_string(at), "FIELDS", std::to_string(fields.size())},
             fields);
}

void log_persist(Call& call, std::span<const Bytes> fields) {
  log_fields(call, "HPERSIST", {"FIELDS", std::to_string(fields.size())}, fields);
}

}  // namespace banyan::collections
