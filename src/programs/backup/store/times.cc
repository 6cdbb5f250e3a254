#include "programs/backup/store/times.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <ctime>

#include "base/amounts.h"
#include "base/number.h"
#include "base/take_until.h"

namespace banyan::backup {
namespace {

constexpr std::int64_t kMinuteMs = 60'000, kHourMs = 60 * kMinuteMs, kDayMs = 24 * kHourMs;

std::string in_utc(UnixMs time, const char* format) {
  const std::time_t seconds = time / 1000;
  std::tm fields{};
  std::array<char, 64> text{};
  if (::gmtime_r(&seconds, &fields) == nullptr) return "?";
  return {text.data(), std::strftime(text.data(), text.size(), format, &fields)};
}

bool skip(Bytes& text, Bytes marks) {
  if (text.empty() || !marks.contains(text[0])) return false;
  text.remove_prefix(1);
  return true;
}

bool take_digits(Bytes& text, std::size_t count, int most, int& number) {
  if (text.size() < count) return false;
  number = 0;
  for (const char digit : text.substr(0, count)) {
    if (digit < '0' || digit > '9') return false;
    number = number * 10 + (digit - '0');
  }
  text.remove_prefix(count);
  return number <= most;
}

// Takes the digits after a decimal point, and returns the whole milliseconds in them.
int take_fraction(Bytes& text) {
  int ms = 0, digit = 0;
  for (int weight = 100; take_digits(text, 1, 9, digit); weight /= 10) ms += digit * weight;
  return ms;
}

std::optional<UnixMs> parse_seconds(Bytes text) {
  constexpr std::uint64_t kSecondsMax = 100'000'000'000;
  const auto seconds = parse_unsigned(take_until(text, '.'));
  const int ms = take_fraction(text);
  if (!seconds || *seconds > kSecondsMax || !text.empty()) return std::nullopt;
  return static_cast<UnixMs>(*seconds) * 1000 + ms;
}

std::optional<UnixMs> parse_date(Bytes text) {
  std::tm at{};
  if (!(take_digits(text, 4, 9999, at.tm_year) && skip(text, "-") &&
        take_digits(text, 2, 12, at.tm_mon) && skip(text, "-") &&
        take_digits(text, 2, 31, at.tm_mday) && skip(text, "T ") &&
        take_digits(text, 2, 23, at.tm_hour) && skip(text, ":") &&
        take_digits(text, 2, 59, at.tm_min)) ||
      (skip(text, ":") && !take_digits(text, 2, 59, at.tm_sec)))
    return std::nullopt;
  const int ms = skip(text, ".,") ? take_fraction(text) : 0;
  at.tm_year -= 1900;
  const int month = --at.tm_mon;
  at.tm_isdst = -1;
  text = trim(text);
  const bool is_local = text.empty(), is_west = text.starts_with('-');
  int hours = 0, minutes = 0;
  if (!is_local && text != "Z" && text != "UTC") {
    if (!skip(text, "+-") || !take_digits(text, 2, 23, hours)) return std::nullopt;
    if ((skip(text, ":") || !text.empty()) && (!take_digits(text, 2, 59, minutes) || !text.empty()))
      return std::nullopt;
  }
  const std::time_t seconds = is_local ? std::mktime(&at) : ::timegm(&at);
  if (at.tm_mon != month) return std::nullopt;  // that month has no such day
  return seconds * 1000 + ms + (is_west ? 1 : -1) * (hours * kHourMs + minutes * kMinuteMs);
}

}  // namespace

std::string time_text(UnixMs time) {
  return fmt::format("{}.{:03}Z", in_utc(time, "%Y-%m-%dT%H:%M:%S"), time % 1000);
}

std::string compact_time_text(UnixMs time) { return in_utc(time, "%Y%m%dT%H%M%SZ"); }

std::string period_text(std::int64_t ms) {
  if (ms < 2 * kMinuteMs) return fmt::format("{} s", (ms + 500) / 1000);
  if (ms < 2 * kHourMs) return fmt::format("{} min", ms / kMinuteMs);
  if (ms < 2 * kDayMs) return fmt::format("{} h", ms / kHourMs);
  return fmt::format("{} days", ms / kDayMs);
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
