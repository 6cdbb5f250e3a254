#include "options/period.h"

#include <algorithm>
#include <array>

#include "base/amounts.h"
#include "base/number.h"
#include "base/take_until.h"

namespace banyan::options {
namespace {

constexpr std::int64_t kMinuteMs = 60'000, kHourMs = 60 * kMinuteMs, kDayMs = 24 * kHourMs;

// A month and a year have their greatest length, so that a backup is never removed too early.
struct PeriodUnit {
  Bytes name, short_name, letter;
  std::int64_t ms;
};
constexpr std::array kPeriodUnits{
    PeriodUnit{"day", "day", "d", kDayMs},       PeriodUnit{"hour", "hr", "h", kHourMs},
    PeriodUnit{"minute", "min", "m", kMinuteMs}, PeriodUnit{"second", "sec", "s", 1000},
    PeriodUnit{"week", "wk", "w", 7 * kDayMs},   PeriodUnit{"month", "mon", "mo", 31 * kDayMs},
    PeriodUnit{"year", "yr", "y", 366 * kDayMs}};

// Takes the characters of one kind, and the blanks after them.
Bytes take_run(Bytes& text, Bytes kind) {
  const Bytes run = text.substr(0, text.find_first_not_of(kind));
  text = trim(text.substr(run.size()));
  return run;
}

}  // namespace

std::string exact_period_text(std::int64_t ms) {
  for (const PeriodUnit& unit : kPeriodUnits)
    if (ms != 0 && ms % unit.ms == 0) return counted(ms / unit.ms, unit.name);
  return counted(ms / 1000, "second");
}

Result<std::int64_t> parse_period(Bytes text) {
  constexpr std::int64_t kPeriodMaxMs = std::int64_t{1} << 56;
  std::int64_t ms = 0;
  do {
    const auto count = parse_unsigned(take_run(text, "0123456789"));
    const Bytes word = take_run(text, "abcdefghijklmnopqrstuvwxyz");
    const Bytes singular = word.substr(0, word.size() - (word.ends_with('s') ? 1 : 0));
    const auto* const unit = std::ranges::find_if(kPeriodUnits, [&](const PeriodUnit& each) {
      return word == each.letter || singular == each.name || singular == each.short_name;
    });
    if (unit == kPeriodUnits.end() || !count || *count > 1'000'000 || ms > kPeriodMaxMs)
      return fail(
          "expected a period such as 14d, 1h30min or '6 months', in seconds, minutes, hours, days, "
          "weeks, months or years");
    ms += static_cast<std::int64_t>(*count) * unit->ms;
  } while (!text.empty());
  return ms;
}

}  // namespace banyan::options
