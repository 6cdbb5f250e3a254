#include "search/rows/functions.h"

#include <fmt/core.h>

#include <cmath>
#include <ctime>
#include <numbers>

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

template <int std::tm::* part, int offset = 0>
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

// A place is one text, or a longitude followed by a latitude.
std::optional<std::pair<double, double>> take_place(Values& rest, bool may_take_two) {
  const Value& first = rest.front();
  const std::size_t gap = first.text.find_first_of(", ");
  const bool is_one = first.is(ValueKind::text) && gap != Bytes::npos;
  if (!is_one && (!may_take_two || rest.size() < 2)) return std::nullopt;
  const Bytes text = first.text;
  const std::optional<double> longitude =
      is_one ? parse_double(text.substr(0, gap)) : first.as_number();
  const std::optional<double> latitude =
      is_one ? parse_double(trim(text.substr(gap + 1))) : rest[1].as_number();
  rest = rest.subspan(is_one ? 1 : 2);
  if (!longitude || !latitude) return std::nullopt;
  return std::pair(*longitude * std::numbers::pi / 180, *latitude * std::numbers::pi / 180);
}

Result<Value> distance_on_earth(Values arguments) {
  constexpr double kEarthMetres = 6372797.560856;  // as for GEODIST
  const auto from = take_place(arguments, arguments.size() > 2);
  const auto to = from && !arguments.empty() ? take_place(arguments, true) : std::nullopt;
  if (!to || !arguments.empty()) return Value::of_number(NAN);
  const double across = std::sin((to->first - from->first) / 2),
               along = std::sin((to->second - from->second) / 2);
  const double half =
      along * along + std::cos(from->second) * std::cos(to->second) * across * across;
  return Value::of_number(std::round(200 * kEarthMetres * std::asin(std::sqrt(half))) / 100);
}

Result<Value> first_matched_terms(Values arguments) {
  if (!arguments.back().is(ValueKind::list)) return Value::null();
  const double most = arguments.size() > 1 ? arguments[0].as_number().value_or(100) : 100;
  Value first = Value::list();
  for (double count = 0; const Value& word : arguments.back().items())
    if (++count <= std::max(most, 1.0)) first.add(word);
  return first.text.empty() ? Value::null() : first;
}

constexpr Function kFunctions[] = {
    {"abs", "number", "The absolute value.", 1, 1, on_number<std::fabs>},
    {"case", "condition, then, else",
     "The second argument if the first is true, and otherwise the third.", 3, 3},
    {"ceil", "number", "The next higher integer.", 1, 1, on_number<std::ceil>},
    {"contains", "text, part", "How often the part occurs in the text.", 2, 2, count_occurrences},
    {"day", "time", "The beginning of the day.", 1, 1, round_time<2>},
    {"dayofmonth", "time", "The day of the month, from 1.", 1, 1, part_of_date<&std::tm::tm_mday>},
    {"dayofweek", "time", "The day of the week, with 0 for Sunday.", 1, 1,
     part_of_date<&std::tm::tm_wday>},
    {"dayofyear", "time", "The day of the year, from 0.", 1, 1, part_of_date<&std::tm::tm_yday>},
    {"exists", "property", "1 if the row has a value for the property, and otherwise 0.", 1, 1,
     [](Values arguments) -> Result<Value> { return Value::of_truth(arguments[0].has_content()); },
     true},
    {"exp", "number", "The exponential function.", 1, 1, on_number<std::exp>},
    {"floor", "number", "The next lower integer.", 1, 1, on_number<std::floor>},
    {"format", "pattern, ...", "The pattern, with an argument in the place of each `%s`.", 1,
     SIZE_MAX, format_text},
    {"geodistance", "place, place",
     "The distance in metres. A place is a text such as `\"13.4,52.5\"`, or two numbers.", 2, 4,
     distance_on_earth, true},
    {"hour", "time", "The beginning of the hour.", 1, 1, round_time<1>},
    {"log", "number", "The natural logarithm.", 1, 1, on_number<std::log>},
    {"log2", "number", "The logarithm to the base 2.", 1, 1, on_number<std::log2>},
    {"lower", "text", "The text in lower case.", 1, 1, on_text<folded>},
    {"matched_terms", "[count]",
     "The words of the document that the query asks for, at most 100 by default.", 0, 1,
     first_matched_terms, true, kMatchedTerms},
    {"minute", "time", "The beginning of the minute.", 1, 1, round_time<0>},
    {"month", "time", "The beginning of the month.", 1, 1, round_time<3>},
    {"monthofyear", "time", "The month, with 0 for January.", 1, 1, part_of_date<&std::tm::tm_mon>},
    {"parsetime", "text, pattern", "The time that the text names, read as by `strptime`.", 2, 2,
     parse_time},
    {"split", "text[, separators[, stripped]]",
     "The list of the parts, by default between commas and without spaces.", 1, 3, split_text},
    {"sqrt", "number", "The square root.", 1, 1, on_number<std::sqrt>},
    {"startswith", "text, part", "1 if the text begins with the part, and otherwise 0.", 2, 2,
     starts_with},
    {"strlen", "text", "The length in bytes.", 1, 1, length_of},
    {"substr", "text, offset, count",
     "So many bytes of the text. Negative numbers count from its end.", 3, 3, substring},
    {"timefmt", "time[, pattern]", "The time as a text, written as by `strftime`.", 1, 2,
     format_time},
    {"to_number", "value", "The value as a number.", 1, 1, to_number},
    {"to_str", "value", "The value as a text.", 1, 1,
     [](Values arguments) -> Result<Value> { return Value::of_text(arguments[0].as_text()); }},
    {"upper", "text", "The text in upper case.", 1, 1, on_text<in_upper_case>},
    {"year", "time", "The year.", 1, 1, part_of_date<&std::tm::tm_year, 1900>},
};

}  // namespace

std::span<const Function> all_functions() { return kFunctions; }

const Function* find_function(Bytes name) {
  for (const Function& function : kFunctions)
    if (equals_ignoring_case(function.name, name)) return &function;
  return nullptr;
}

}  // namespace banyan::search
