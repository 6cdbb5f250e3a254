#include "options/period.h"

#include <fmt/core.h>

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

struct Term {
  std::int64_t count, unit_ms;
  Bytes word;  // the unit as it is written
};

std::optional<Term> take_term(Bytes& text) {
  const auto count = parse_unsigned(take_run(text, "0123456789"));
  const Bytes word = take_run(text, "abcdefghijklmnopqrstuvwxyz");
  const Bytes singular = word.substr(0, word.size() - (word.ends_with('s') ? 1 : 0));
  const auto* const unit = std::ranges::find_if(kPeriodUnits, [&](const PeriodUnit& each) {
    return word == each.letter || singular == each.name || singular == each.short_name;
  });
  if (unit == kPeriodUnits.end() || !count || *count > 1'000'000) return std::nullopt;
  return Term{static_cast<std::int64_t>(*count), unit->ms, word};
}

// Returns the position after an m that may mean months: in "1h30m" and "5m30s" it cannot.
std::optional<std::size_t> find_ambiguous_unit(Bytes text) {
  Bytes rest = text;
  for (std::int64_t unit_before = 0; const auto term = take_term(rest);
       unit_before = term->unit_ms) {
    Bytes ahead = rest;
    const auto next = take_term(ahead);
    if (term->word == "m" && unit_before != kHourMs && !(next && next->unit_ms == 1000))
      return static_cast<std::size_t>(term->word.end() - text.begin());
  }
  return std::nullopt;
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
    const std::optional<Term> term = take_term(text);
    if (!term || ms > kPeriodMaxMs)
      return fail(
          "expected a period such as 14d, 1h30min or '6 months', in seconds, minutes, hours, days, "
          "weeks, months or years");
    ms += term->count * term->unit_ms;
  } while (!text.empty());
  return ms;
}

Result<std::int64_t> parse_retention(Bytes text) {
  TRY(const std::int64_t ms, parse_period(text));
  if (!find_ambiguous_unit(text)) return ms;
  return fail(fmt::format("'{}' is ambiguous. Write {} for minutes, or {} for months", text,
                          with_clear_units(text, "min"), with_clear_units(text, "mo")));
}

std::string with_clear_units(Bytes text, Bytes unit) {
  std::string clear(text);
  while (const std::optional<std::size_t> end = find_ambiguous_unit(clear))
    clear.replace(*end - 1, 1, unit);
  return clear;
}

}  // namespace banyan::options
