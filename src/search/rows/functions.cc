#include "search/rows/functions.h"

#include <fmt/core.h>

#include <cmath>
#include <ctime>

#include "base/number.h"
#include "search/text/words.h"

namespace banyan::search {
namespace {

using Values = std::span<const Value>;
using ValueKind = Value::Kind;

Result<> require(Bytes function, Values arguments, std::initializer_list<ValueKind> kinds) {
  for (std::size_t i = 0; i < std::min(arguments.size(), kinds.size()); ++i)
    if (const ValueKind kind = kinds.begin()[i]; !arguments[i].is(kind))
      return fail(fmt::format("argument {} of the function '{}' must be a {}", i + 1, function,
                              kind == ValueKind::text ? "string" : "number"));
  return {};
}

template <double (*compute)(double)>
Result<Value> on_number(Values arguments) {
  return Value::of_number(compute(arguments[0].as_number().value_or(NAN)));
}

template <std::string (*change)(Bytes)>
Result<Value> on_text(Values arguments) {
  return arguments[0].is(ValueKind::text) ? Value::of_text(change(arguments[0].text))
                                          : Value::null();
}

Result<Value> length_of(Values arguments) {
  TRY_DO(require("strlen", arguments, {ValueKind::text}));
  return Value::of_number(static_cast<double>(arguments[0].text.size()));
}

Result<Value> starts_with(Values arguments) {
  TRY_DO(require("startswith", arguments, {ValueKind::text, ValueKind::text}));
  return Value::of_truth(arguments[0].text.starts_with(arguments[1].text));
}

Result<Value> count_occurrences(Values arguments) {
  TRY_DO(require("contains", arguments, {ValueKind::text, ValueKind::text}));
  const Bytes text = arguments[0].text, part = arguments[1].text;
  double count = 0;
  for (std::size_t at = text.find(part); at != Bytes::npos; at = text.find(part, at + 1)) ++count;
  return Value::of_number(count);
}

// A negative offset counts from the end, and a negative length leaves out so many bytes there.
Result<Value> substring(Values arguments) {
  TRY_DO(require("substr", arguments, {ValueKind::text, ValueKind::number, ValueKind::number}));
  const auto within = [](double wanted, std::size_t size) {
    const auto most = static_cast<double>(size);
    const double whole = std::isnan(wanted) ? 0 : std::trunc(wanted);
    return static_cast<std::size_t>(std::clamp(whole < 0 ? whole + most : whole, 0.0, most));
  };
  Bytes text = arguments[0].text;
  text.remove_prefix(within(arguments[1].number, text.size()));
  return Value::of_text(std::string(text.substr(0, within(arguments[2].number, text.size()))));
}

Result<Value> format_text(Values arguments) {
  TRY_DO(require("format", arguments, {ValueKind::text}));
  const Bytes format = arguments[0].text;
  std::string out;
  std::size_t next = 1;
  for (std::size_t i = 0; i < format.size(); ++i) {
    if (format[i] != '%') {
      out += format[i];
    } else if (format.substr(++i).starts_with('%')) {
      out += '%';
    } else if (!format.substr(i).starts_with('s') || next == arguments.size()) {
      return fail("the function 'format' takes only %s and %%, and an argument for each %s");
    } else {
      out += arguments[next].has_content() ? arguments[next].as_text() : "(null)";
      ++next;
    }
    if (out.size() > kComputedTextMax) return fail("the result of 'format' exceeds 16 MiB");
  }
  return Value::of_text(std::move(out));
}

Result<Value> split_text(Values arguments) {
  TRY_DO(require("split", arguments, {ValueKind::text, ValueKind::text, ValueKind::text}));
  const Bytes separators = arguments.size() > 1 ? Bytes(arguments[1].text) : ",";
  const Bytes stripped = arguments.size() > 2 ? Bytes(arguments[2].text) : " ";
  Value list = Value::list();
  for (Bytes rest = arguments[0].text; !rest.empty();) {
    Bytes part = rest.substr(0, rest.find_first_of(separators));
    rest.remove_prefix(std::min(part.size() + 1, rest.size()));
    part.remove_prefix(std::min(part.find_first_not_of(stripped), part.size()));
    if (!part.empty()) list.add_text(part.substr(0, part.find_last_not_of(stripped) + 1));
  }
  return list;
}

Result<Value> to_number(Values arguments) {
  const std::optional<double> number = arguments[0].as_number();
  if (!number) return fail("the argument of the function 'to_number' is not a number");
  return Value::of_number(*number);
}

std::optional<std::tm> calendar_time(const Value& value, double earliest) {
  const double seconds = value.as_number().value_or(NAN);
  if (!(seconds >= earliest && seconds < 1e15)) return std::nullopt;
  const auto whole = static_cast<std::time_t>(seconds);
  std::tm parts{};
  gmtime_r(&whole, &parts);
  return parts;
}

template <int std::tm::*part, int offset = 0>
Result<Value> part_of_date(Values arguments) {
  const std::optional<std::tm> parts = calendar_time(arguments[0], 0);
  return parts ? Value::of_number((*parts).*part + offset) : Value::null();
}

// Rounds down to the minute, hour, day or month, for a `level` from 0 to 3.
template <int level>
Result<Value> round_time(Values arguments) {
  std::optional<std::tm> parts = calendar_time(arguments[0], 0);
  if (!parts) return Value::null();
  parts->tm_sec = 0;
  if (level >= 1) parts->tm_min = 0;
  if (level >= 2) parts->tm_hour = 0;
  if (level >= 3) parts->tm_mday = 1;
  return Value::of_number(static_cast<double>(timegm(&*parts)));
}

Result<Value> format_time(Values arguments) {
  TRY_DO(require("timefmt", arguments.subspan(1), {ValueKind::text}));
  const std::optional<std::tm> parts = calendar_time(arguments[0], -1e15);
  if (!parts) return Value::null();
  const char* const format = arguments.size() > 1 ? arguments[1].text.c_str() : "%FT%TZ";
  char text[1024];
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"  // strftime takes no further arguments
  const std::size_t size = std::strftime(text, sizeof text, format, &*parts);
#pragma GCC diagnostic pop
  return size == 0 ? Value::null() : Value::of_text({text, size});
}

Result<Value> parse_time(Values arguments) {
  TRY_DO(require("parsetime", arguments, {ValueKind::text, ValueKind::text}));
  std::tm parts{};
  if (strptime(arguments[0].text.c_str(), arguments[1].text.c_str(), &parts) == nullptr)
    return Value::null();
  return Value::of_number(static_cast<double>(timegm(&parts)));
}

constexpr Function kFunctions[] = {
    {"abs", 1, 1, on_number<std::fabs>},
    {"ceil", 1, 1, on_number<std::ceil>},
    {"contains", 2, 2, count_occurrences},
    {"day", 1, 1, round_time<2>},
    {"dayofmonth", 1, 1, part_of_date<&std::tm::tm_mday>},
    {"dayofweek", 1, 1, part_of_date<&std::tm::tm_wday>},
    {"dayofyear", 1, 1, part_of_date<&std::tm::tm_yday>},
    {"exists", 1, 1,
     [](Values arguments) -> Result<Value> { return Value::of_truth(arguments[0].has_content()); },
     true},
    {"exp", 1, 1, on_number<std::exp>},
    {"floor", 1, 1, on_number<std::floor>},
    {"format", 1, SIZE_MAX, format_text},
    {"hour", 1, 1, round_time<1>},
    {"log", 1, 1, on_number<std::log>},
    {"log2", 1, 1, on_number<std::log2>},
    {"lower", 1, 1, on_text<folded>},
    {"minute", 1, 1, round_time<0>},
    {"month", 1, 1, round_time<3>},
    {"monthofyear", 1, 1, part_of_date<&std::tm::tm_mon>},
    {"parsetime", 2, 2, parse_time},
    {"split", 1, 3, split_text},
    {"sqrt", 1, 1, on_number<std::sqrt>},
    {"startswith", 2, 2, starts_with},
    {"strlen", 1, 1, length_of},
    {"substr", 3, 3, substring},
    {"timefmt", 1, 2, format_time},
    {"to_number", 1, 1, to_number},
    {"to_str", 1, 1,
     [](Values arguments) -> Result<Value> { return Value::of_text(arguments[0].as_text()); }},
    {"upper", 1, 1, on_text<in_upper_case>},
    {"year", 1, 1, part_of_date<&std::tm::tm_year, 1900>},
};

}  // namespace

const Function* find_function(Bytes name) {
  for (const Function& function : kFunctions)
    if (equals_ignoring_case(function.name, name)) return &function;
  return nullptr;
}

}  // namespace banyan::search
