#include "programs/backup/store/times.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <format>
#include <spanstream>

#include "base/amounts.h"
#include "base/number.h"
#include "base/take_until.h"

namespace banyan::backup {
namespace {

namespace chrono = std::chrono;

chrono::sys_time<chrono::milliseconds> time_point_of(UnixMs time) {
  return chrono::sys_time<chrono::milliseconds>(chrono::milliseconds(time));
}

bool skip(Bytes& text, Bytes marks) {
  if (text.empty() || !marks.contains(text[0])) return false;
  text.remove_prefix(1);
  return true;
}

// Takes a field of exactly `size` characters. By itself, std::chrono accepts fewer digits too.
template <class Field>
bool take_field(Bytes& text, std::size_t size, const char* format, Field& field) {
  if (text.size() < size) return false;
  std::ispanstream in(text.substr(0, size));
  text.remove_prefix(size);
  return chrono::from_stream(in, format, field) && in.rdbuf()->in_avail() <= 0;
}

// Takes two digits. A duration of std::chrono has no upper limit of its own.
bool take_clock_field(Bytes& text, const char* format, chrono::seconds limit,
                      chrono::seconds& sum) {
  chrono::seconds field{};
  if (!take_field(text, 2, format, field) || field >= limit) return false;
  sum += field;
  return true;
}

// Takes any number of digits after a decimal point, and returns the whole milliseconds in them.
int take_fraction(Bytes& text) {
  int ms = 0;
  for (int weight = 100; !text.empty() && text[0] >= '0' && text[0] <= '9'; weight /= 10) {
    ms += (text[0] - '0') * weight;
    text.remove_prefix(1);
  }
  return ms;
}

std::optional<UnixMs> parse_seconds(Bytes text) {
  constexpr std::uint64_t kSecondsMax = 100'000'000'000;
  const auto seconds = parse_unsigned(take_until(text, '.'));
  const int ms = take_fraction(text);
  if (!seconds || *seconds > kSecondsMax || !text.empty()) return std::nullopt;
  return static_cast<UnixMs>(*seconds) * 1000 + ms;
}

// Reads "Z", "UTC", "+01", "-0530" or "+01:00".
std::optional<chrono::seconds> parse_offset(Bytes text) {
  if (text == "Z" || text == "UTC") return 0s;
  const int sign = text.starts_with('-') ? -1 : 1;
  if (!skip(text, "+-")) return std::nullopt;
  chrono::seconds offset{};
  if (!take_clock_field(text, "%H", 24h, offset) ||
      ((skip(text, ":") || !text.empty()) && !take_clock_field(text, "%M", 1h, offset)) ||
      !text.empty())
    return std::nullopt;
  return sign * offset;
}

// The C library is asked, because std::chrono::current_zone() ignores the variable TZ.
chrono::sys_seconds from_local_time(chrono::sys_seconds shown) {
  const std::time_t seconds = shown.time_since_epoch().count();
  std::tm fields{};
  ::gmtime_r(&seconds, &fields);
  fields.tm_isdst = -1;
  return chrono::sys_seconds(chrono::seconds(std::mktime(&fields)));
}

std::optional<UnixMs> parse_date(Bytes text) {
  chrono::year_month_day day{};
  chrono::seconds clock{};
  if (!take_field(text, 10, "%F", day) || !day.ok() || !skip(text, "T ") ||
      !take_clock_field(text, "%H", 24h, clock) || !skip(text, ":") ||
      !take_clock_field(text, "%M", 1h, clock) ||
      (skip(text, ":") && !take_clock_field(text, "%S", 1min, clock)))
    return std::nullopt;
  const int ms = skip(text, ".,") ? take_fraction(text) : 0;
  chrono::sys_seconds time = chrono::sys_days(day) + clock;
  if (text = trim(text); text.empty()) {
    time = from_local_time(time);
  } else if (const std::optional<chrono::seconds> offset = parse_offset(text)) {
    time -= *offset;
  } else {
    return std::nullopt;
  }
  return time.time_since_epoch() / 1ms + ms;
}

}  // namespace

std::string time_text(UnixMs time) { return std::format("{:%FT%T}Z", time_point_of(time)); }

std::string compact_time_text(UnixMs time) {
  return std::format("{:%Y%m%dT%H%M%S}Z", chrono::floor<chrono::seconds>(time_point_of(time)));
}

std::string period_text(std::int64_t ms) {
  const chrono::milliseconds period(ms);
  if (period < 2min) return fmt::format("{} s", (period + 500ms) / 1s);
  if (period < 2h) return fmt::format("{} min", period / 1min);
  if (period < 48h) return fmt::format("{} h", period / 1h);
  return fmt::format("{} days", period / 24h);
}

std::string size_text(std::uint64_t bytes) {
  if (bytes < 1000) return fmt::format("{} bytes", bytes);
  double size = static_cast<double>(bytes) / 1000;
  const char* unit = "kMGTPE";
  for (; size >= 1000; size /= 1000) ++unit;
  return fmt::format("{:.1f} {}B", size, *unit);
}

Result<UnixMs> parse_time(Bytes text, UnixMs now) {
  constexpr Bytes kAgo = " ago";
  if (text.ends_with(kAgo)) {
    TRY(const std::int64_t period, parse_period(text.substr(0, text.size() - kAgo.size())));
    return std::max<UnixMs>(now - period, 0);
  }
  if (const auto time = text.contains('-') ? parse_date(text) : parse_seconds(text);
      time && *time >= 0)
    return *time;
  return fail(
      "expected a time such as 2026-12-30T13:40:41Z, '2026-12-30 14:40' in the local time zone, "
      "'15 minutes ago', or seconds since 1970");
}

}  // namespace banyan::backup
