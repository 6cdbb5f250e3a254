#include "options/crontab.h"

#include <fmt/core.h>

#include <optional>
#include <vector>

#include "base/number.h"
#include "base/take_until.h"

namespace banyan::options {
namespace {

struct CronField {
  Bytes name;
  std::size_t least, most;
  Bytes words{};  // of three letters each, for the values from `least` on
};
constexpr std::array kCronFields{CronField{"minute", 0, 59}, CronField{"hour", 0, 23},
                                 CronField{"day of the month", 1, 31},
                                 CronField{"month", 1, 12, "janfebmaraprmayjunjulaugsepoctnovdec"},
                                 CronField{"day of the week", 0, 7, "sunmontuewedthufrisat"}};

std::optional<std::size_t> parse_cron_value(Bytes text, const CronField& field) {
  for (std::size_t at = 0; at < field.words.size(); at += 3)
    if (equals_ignoring_case(text, field.words.substr(at, 3))) return field.least + at / 3;
  const auto number = parse_unsigned(text.size() == 2 && text[0] == '0' ? text.substr(1) : text);
  if (number && *number >= field.least && *number <= field.most) return *number;
  return std::nullopt;
}

// A field is a list of "*", "N" and "N-M", of which the first and the last may have "/STEP".
std::optional<std::bitset<60>> parse_cron_field(Bytes text, const CronField& field) {
  std::bitset<60> allowed;
  while (!text.empty()) {
    Bytes item = take_until(text, ',');
    const bool has_step = item.contains('/');
    Bytes range = take_until(item, '/');
    const bool is_all = range == "*", is_range = range.contains('-');
    const auto step = has_step ? parse_unsigned(item) : 1;
    const auto first = is_all ? field.least : parse_cron_value(take_until(range, '-'), field);
    const auto last = is_all ? field.most : is_range ? parse_cron_value(range, field) : first;
    if (!first || !last || !step || *first > *last || *step == 0 || *step > field.most ||
        (has_step && !is_all && !is_range))
      return std::nullopt;
    for (std::size_t value = *first; value <= *last; value += *step) allowed.set(value);
  }
  return allowed;
}

// Every date falls on each day of the week in some year.
bool has_a_date(const Crontab& line) {
  constexpr std::array<std::size_t, 12> kDays = {31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
  for (std::size_t month = 1; month <= kDays.size(); ++month)
    for (std::size_t day = 1; day <= kDays.at(month - 1); ++day)
      if (line.allowed[3][month] && (line.takes_either_day || line.allowed[2][day])) return true;
  return false;
}

}  // namespace

Result<Crontab> parse_crontab(Bytes text) {
  if (text == "@hourly") text = "0 * * * *";
  if (text == "@daily") text = "0 0 * * *";
  if (text == "@weekly") text = "0 0 * * 0";
  std::vector<Bytes> words;
  while (!text.empty())
    if (const Bytes word = take_until(text, ' '); !word.empty()) words.push_back(word);
  if (words.size() != kCronFields.size())
    return fail("expected the five fields of a crontab in quotes, such as \"0 3 * * *\"");
  Crontab line;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const auto allowed = parse_cron_field(words[i], kCronFields.at(i));
    if (!allowed)
      return fail(fmt::format("'{}' is not a valid {}", words[i], kCronFields.at(i).name));
    line.allowed.at(i) = *allowed;
  }
  if (line.allowed[4][7]) line.allowed[4].set(0);
  line.takes_either_day = !words[2].starts_with('*') && !words[4].starts_with('*');
  if (!has_a_date(line)) return fail("the schedule matches no date");
  return line;
}

}  // namespace banyan::options
