// INCREX: a counter with bounds and a lifetime.
#include <algorithm>
#include <cmath>
#include <limits>
#include <optional>
#include <string>
#include <type_traits>

#include "base/extended.h"
#include "base/number.h"
#include "commands/strings/set_options.h"
#include "commands/strings/string_handlers.h"

namespace banyan::strings {

using namespace commands;

namespace {

struct BoundedStep {
  std::optional<Bytes> by_integer, by_real, lowest, highest;
  bool saturates = false;
  bool keeps_lifetime = false;  // ENX: if the key has one
  SetOptions lifetime;
  UnixMs expiry = kNoExpiry;
};

// The option with a value that the word at `i` names, unless it was given before.
std::optional<Bytes>* free_option(const Call& call, std::size_t i, BoundedStep& step) {
  const bool has_amount = step.by_integer || step.by_real;
  if (call.is(i, "BYINT") && !has_amount) return &step.by_integer;
  if (call.is(i, "BYFLOAT") && !has_amount) return &step.by_real;
  if (call.is(i, "LBOUND") && !step.lowest) return &step.lowest;
  return call.is(i, "UBOUND") && !step.highest ? &step.highest : nullptr;
}

Result<BoundedStep> parse_bounded_step(const Call& call) {
  BoundedStep step;
  for (std::size_t i = 2; i < call.size(); ++i) {
    if (std::optional<Bytes>* const value = free_option(call, i, step);
        value && i + 1 < call.size()) {
      *value = call.arg(++i);
    } else if (call.is(i, "SATURATE") && !step.saturates) {
      step.saturates = true;
    } else if (call.is(i, "ENX") && !step.keeps_lifetime) {
      step.keeps_lifetime = true;
    } else if (step.lifetime.lifetime == Lifetime::none) {
      TRY_DO(read_lifetime(call, Lifetime::keep, step.lifetime, i));
    } else {
      return fail(Errc::syntax);
    }
  }
  if (step.keeps_lifetime && step.lifetime.lifetime == Lifetime::persist) return fail(Errc::syntax);
  if (step.keeps_lifetime && !step.lifetime.has_time())
    return fail("ENX flag requires an expiration");
  if (step.lifetime.has_time()) {
    TRY(step.expiry, expiry_of(call, step.lifetime));
  }
  return step;
}

// What differs between BYINT and BYFLOAT. Both operations return false for an overflow.
struct Integers {
  using Number = std::int64_t;
  static constexpr Number kLowest = std::numeric_limits<Number>::min(),
                          kHighest = std::numeric_limits<Number>::max();
  static constexpr Bytes kEvent = "incrby", kIncrement = "INCRBY";
  static constexpr Bytes kInvalid = " is not an integer or out of range";
  static std::optional<Number> parse(Bytes text) { return parse_int(text); }
  static std::string text(Number number) { return std::to_string(number); }
  static bool add(Number a, Number b, Number& sum) { return !__builtin_add_overflow(a, b, &sum); }
  static bool subtract(Number a, Number b, Number& rest) {
    return !__builtin_sub_overflow(a, b, &rest);
  }
  static void reply(Call& call, Number number) { call.reply.integer(number); }
};
struct Reals {
  using Number = long double;
  static constexpr Number kLowest = -kExtendedMax, kHighest = kExtendedMax;
  static constexpr Bytes kEvent = "incrbyfloat", kIncrement = "INCRBYFLOAT";
  static constexpr Bytes kInvalid = " is not a valid float";
  static std::optional<Number> parse(Bytes text) { return parse_long_double(text); }
  static std::string text(Number number) { return format_long_double(number); }
  static bool add(Number a, Number b, Number& sum) {
    return std::isfinite(sum = add_extended(a, b));
  }
  static bool subtract(Number a, Number b, Number& rest) { return add(a, -b, rest); }
  static void reply(Call& call, Number number) { call.reply.real_text(text(number)); }
};

template <class Kind>
Result<typename Kind::Number> number_or(std::optional<Bytes> text, Bytes name,
                                        typename Kind::Number otherwise) {
  if (!text) return otherwise;
  const auto number = Kind::parse(*text);
  if (!number) return fail(std::string(name) + std::string(Kind::kInvalid));
  return *number;
}

// `increment` is the command that adds the same amount: active sites add up such commands.
void store_counter(Call& call, const BoundedStep& step, const store::StringValue& value,
                   Bytes event, std::initializer_list<Bytes> increment) {
  const store::Key& key = call.key();
  const Database::Place place = call.db.place(key);
  const bool had_lifetime = place && place.entry()->has_expiry();
  const bool expires = step.lifetime.has_time() && !(step.keeps_lifetime && had_lifetime);
  if (expires && call.db.is_past(step.expiry)) {
    ++call.db.context().counters.expired;  // the new value, even if it replaces none
    if (!call.db.erase(key)) return;
    call.db.changed(key, EventKind::generic, "del");
    return call.effects().instead({call.db.context().expiry_deletion, key.text});
  }
  call.db.replace_string(key, place, value);
  call.db.changed(key, EventKind::string, event);
  call.db.context().site != nullptr
      ? call.effects().instead(increment)
      : call.effects().instead({"SET", key.text, value.text, "KEEPTTL"});
  if (expires) {
    call.db.set_expiry(call.db.place(key), step.expiry);
    call.db.notify(key, EventKind::generic, "expire");
    call.effects().instead({"PEXPIREAT", key.text, std::to_string(step.expiry)});
  } else if (had_lifetime && step.lifetime.lifetime == Lifetime::persist) {
    call.db.set_expiry(call.db.place(key), kNoExpiry);
    call.db.notify(key, EventKind::generic, "persist");
    call.effects().instead({"PERSIST", key.text});
  }
}

template <class Kind>
Result<> add_within_bounds(Call& call, const BoundedStep& step, std::optional<Bytes> given) {
  using Number = typename Kind::Number;
  TRY(Number amount, number_or<Kind>(given, "Increment", 1));
  if (std::isinf(static_cast<long double>(amount)))
    return fail("BYFLOAT increment cannot be Infinity");
  TRY(const Number lowest, number_or<Kind>(step.lowest, "LBOUND", Kind::kLowest));
  TRY(const Number highest, number_or<Kind>(step.highest, "UBOUND", Kind::kHighest));
  if (lowest > highest) return fail("LBOUND can't be greater than UBOUND");
  TRY(const Database::Place place, call.db.string_place(call.key()));
  IntegerText room;
  TRY(const Number old, number_or<Kind>(place ? place.entry()->text(room) : "0", "value", 0));
  if (std::isinf(static_cast<long double>(old))) return fail("value cannot be Infinity");
  Number value = 0;
  const bool overflows = !Kind::add(old, amount, value);
  const bool is_outside = overflows || value < lowest || value > highest;
  if (is_outside) {
    const bool is_above = overflows ? amount > 0 : value > highest;
    value = !step.saturates ? old : is_above ? highest : lowest;
  }
  if ((is_outside || std::is_floating_point_v<Number>) && !Kind::subtract(value, old, amount))
    return fail("applied increment would overflow");
  call.reply.array(2);
  Kind::reply(call, value);
  Kind::reply(call, amount);
  if (is_outside && !step.saturates) return {};
  const std::string text = Kind::text(value);
  store_counter(call, step,
                {.text = text, .integer = step.by_real ? std::nullopt : parse_int(text)},
                Kind::kEvent, {Kind::kIncrement, call.key().text, Kind::text(amount)});
  return {};
}

}  // namespace

Result<> increx(Call& call) {
  TRY(const BoundedStep step, parse_bounded_step(call));
  return step.by_real ? add_within_bounds<Reals>(call, step, step.by_real)
                      : add_within_bounds<Integers>(call, step, step.by_integer);
}

}  // namespace banyan::strings
