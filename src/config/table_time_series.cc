// The settings of time series, under the names that RedisTimeSeries gives them.
#include <fmt/core.h>

#include <cmath>
#include <ranges>

#include "base/number.h"
#include "config/table.h"

namespace banyan::config {
namespace {

template <auto Field>
using InSeries = Path<&Settings::time_series, Field>;
template <auto Field>
struct InSeriesDefaults {
  static auto& in(Settings& s) { return s.time_series.defaults.*Field; }
  static const auto& in(const Settings& s) { return s.time_series.defaults.*Field; }
  using Type = std::remove_cvref_t<decltype(SeriesOptions().*Field)>;
};

template <class Enum>
std::optional<Enum> find_named(std::span<const Bytes> names, Bytes name) {
  for (std::size_t i = 1; i < names.size(); ++i)
    if (equals_ignoring_case(names[i], name)) return static_cast<Enum>(i);
  return std::nullopt;
}

constexpr std::pair<char, std::int64_t> kTimeUnits[] = {
    {'d', 86'400'000}, {'h', 3'600'000}, {'M', 60'000}, {'s', 1000}, {'m', 1}};

std::optional<std::int64_t> parse_policy_time(Bytes text) {
  if (text == "0") return 0;
  for (const auto& [letter, milliseconds] : kTimeUnits) {
    if (!text.ends_with(letter)) continue;
    const std::int64_t count = parse_int(text.substr(0, text.size() - 1)).value_or(-1);
    if (count >= 0 && count <= kInt64Max / milliseconds) return count * milliseconds;
  }
  return std::nullopt;
}

std::string policy_time_text(std::int64_t time) {
  const auto* const unit =
      std::ranges::find_if(kTimeUnits, [time](const auto& it) { return time % it.second == 0; });
  return fmt::format("{}{}", time / unit->second, unit->first);
}

std::optional<CompactionPolicy> parse_compaction(Bytes text) {
  std::vector<Bytes> parts;
  for (const auto part : std::views::split(text, ':')) parts.emplace_back(part);
  if (parts.size() == 3) parts.emplace_back("0");
  if (parts.size() != 4) return std::nullopt;
  const std::optional<Aggregator> aggregator = parse_aggregator(parts[0]);
  const auto duration = parse_policy_time(parts[1]), retention = parse_policy_time(parts[2]),
             alignment = parse_policy_time(parts[3]);
  if (!aggregator || duration.value_or(0) == 0 || !retention || !alignment) return std::nullopt;
  return CompactionPolicy{*aggregator, *duration, *retention, *alignment};
}

Result<> assign_compactions(Settings& s, Words words, LoadState*) {
  if (words.size() > 1) return fail("wrong number of arguments");
  std::vector<CompactionPolicy> all;
  for (const auto item : std::views::split(words.empty() ? Bytes() : Bytes(words[0]), ';')) {
    if (item.empty()) continue;
    const std::optional<CompactionPolicy> policy = parse_compaction(Bytes(item));
    if (!policy)
      return fail(fmt::format(
          "'{}' is not of the form aggregator:bucket:retention[:alignment], such as max:1M:1d",
          Bytes(item)));
    all.push_back(*policy);
  }
  s.time_series.compactions = std::move(all);
  return {};
}

std::string compactions_text(const Settings& s) {
  std::string text;
  for (const CompactionPolicy& each : s.time_series.compactions) {
    text += fmt::format("{}{}:{}:{}", text.empty() ? "" : ";", name_of(each.aggregator),
                        policy_time_text(each.duration), policy_time_text(each.retention));
    if (each.alignment != 0) text += ':' + policy_time_text(each.alignment);
  }
  return text;
}

constexpr Special kCompactions = {
    .assign = assign_compactions,
    .text = compactions_text,
    .lines =
        [](const Settings& s, std::string_view name) {
          return std::vector<Line>{{fmt::format("{} \"{}\"", name, compactions_text(s)),
                                    !s.time_series.compactions.empty()}};
        },
    .values = "rules such as `max:1M:1d;avg:1h:0`"};

constexpr Special kIgnoredDifference = {
    .assign = [](Settings& s, Words words, LoadState*) -> Result<> {
      const std::optional<double> it = words.size() == 1 ? parse_double(words[0]) : std::nullopt;
      if (!it || *it < 0 || std::isinf(*it)) return fail("argument must be a number of 0 or more");
      s.time_series.defaults.ignored_difference = *it;
      return {};
    },
    .text =
        [](const Settings& s) { return format_double(s.time_series.defaults.ignored_difference); },
    .lines =
        [](const Settings& s, std::string_view name) {
          const double it = s.time_series.defaults.ignored_difference;
          return std::vector<Line>{{std::string(name) + ' ' + format_double(it), it != 0}};
        },
    .values = "a number of 0 or more"};

constexpr Special kChunkBytes = {
    .assign = [](Settings& s, Words words, LoadState*) -> Result<> {
      const std::int64_t bytes = words.size() == 1 ? parse_memory(words[0]).value_or(0) : 0;
      if (bytes < kChunkBytesMin || bytes > kChunkBytesMax || bytes % 8 != 0)
        return fail("argument must be a multiple of 8 between 48 and 1048576 inclusive");
      s.time_series.defaults.chunk_bytes = static_cast<std::uint32_t>(bytes);
      return {};
    },
    .text = [](const Settings& s) { return std::to_string(s.time_series.defaults.chunk_bytes); },
    .lines =
        [](const Settings& s, std::string_view name) {
          const std::uint32_t bytes = s.time_series.defaults.chunk_bytes;
          return std::vector<Line>{
              {fmt::format("{} {}", name, bytes), bytes != SeriesOptions().chunk_bytes}};
        },
    .values = "a multiple of 8 from 48 to 1048576"};

constexpr ChoiceName kDuplicatePolicies[] = {{"block", 1}, {"last", 2}, {"first", 3},
                                             {"min", 4},   {"max", 5},  {"sum", 6}};
constexpr ChoiceName kSeriesEncodings[] = {{"compressed", 0}, {"uncompressed", 1}};
constexpr ChoiceName kShardProtocols[] = {{"INTERNAL", 0}, {"GEARS", 1}};

constexpr Setting kTimeSeriesTable[] = {
    {.name = "ts-retention-policy",
     .kind = integer<InSeriesDefaults<&SeriesOptions::retention>>(0, kInt64Max),
     .summary = "The RETENTION of a [time series](time-series.md) that is created without one, in "
                "milliseconds; 0 keeps all samples."},
    {.name = "ts-duplicate-policy",
     .kind = choice<InSeriesDefaults<&SeriesOptions::on_duplicate>>(kDuplicatePolicies),
     .summary = "The DUPLICATE_POLICY of a series that is created without one."},
    {.name = "ts-chunk-size-bytes",
     .kind = kChunkBytes,
     .summary = "The CHUNK_SIZE of a series that is created without one."},
    {.name = "ts-encoding",
     .kind = choice<InSeriesDefaults<&SeriesOptions::is_uncompressed>>(kSeriesEncodings),
     .summary = "The ENCODING of a series that is created without one. It decides only how the "
                "series is saved."},
    {.name = "ts-ignore-max-time-diff",
     .kind = integer<InSeriesDefaults<&SeriesOptions::ignored_interval>>(0, kInt64Max),
     .summary = "The first argument of IGNORE for a series that is created without it."},
    {.name = "ts-ignore-max-val-diff",
     .kind = kIgnoredDifference,
     .summary = "The second argument of IGNORE for a series that is created without it."},
    {.name = "ts-compaction-policy",
     .kind = kCompactions,
     .summary = "The [rules](time-series.md#compaction) that a series gets when TS.ADD, TS.INCRBY "
                "or TS.DECRBY creates it."},
    {.name = "ts-num-threads",
     .kind = integer<InSeries<&TimeSeries::threads>>(1, 16),
     .effect = Effect::none,
     .summary = "No effect: queries run on the workers that `threads` sets."},
    {.name = "ts-libmr-protocol",
     .kind = choice<InSeries<&TimeSeries::protocol>>(kShardProtocols),
     .flags = Flag::hidden,
     .effect = Effect::none,
     .summary = "No effect: shards ask each other as they do for search."},
};
static_assert(valid(kTimeSeriesTable));

}  // namespace

std::optional<Aggregator> parse_aggregator(Bytes name) {
  return find_named<Aggregator>(kAggregatorNames, name);
}

std::optional<DuplicatePolicy> parse_duplicate_policy(Bytes name) {
  return find_named<DuplicatePolicy>(kDuplicatePolicyNames, name);
}

std::span<const Setting> time_series_settings() { return kTimeSeriesTable; }

}  // namespace banyan::config
