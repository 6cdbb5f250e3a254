#include "data/time_series/saved_rule.h"

#include <cfloat>

namespace banyan::time_series {
namespace {

using encodings::FigureReader;
using encodings::FigureWriter;

constexpr std::uint64_t kNoOpenBucket = UINT64_MAX;

bool has_extremes(Aggregator it) {
  return it == Aggregator::min || it == Aggregator::max || it == Aggregator::range;
}

void save_area(FigureWriter& out, const Rule& rule) {
  const Accumulator& it = rule.gathered;
  const Bucket bucket = rule.open.value_or(Bucket{0, 0});
  const auto last_time = static_cast<std::uint64_t>(it.last.time);
  out.real(it.sum);
  out.number(last_time);
  out.real(it.last.value);
  for (const std::uint64_t each :
       {static_cast<std::uint64_t>(bucket.start), bucket.end, it.count == 0 ? 0 : it.since,
        it.count == 0 ? 0 : last_time, std::uint64_t{!it.has_neighbour}, it.count, 0UL})
    out.number(each);
}

Result<> load_area(FigureReader& in, Rule& rule) {
  Accumulator& it = rule.gathered;
  TRY(it.sum, in.real());
  TRY_DO(in.number_into(it.last.time));
  TRY(it.last.value, in.real());
  std::uint64_t figures[7] = {};
  for (std::uint64_t& each : figures) TRY_DO(in.number_into(each));
  it.has_neighbour = figures[4] == 0;
  it.count = figures[5];
  it.since = it.count == 0 && rule.open ? static_cast<std::uint64_t>(rule.open->start) : figures[2];
  return {};
}

void save_gathered(FigureWriter& out, const Rule& rule) {
  const Accumulator& it = rule.gathered;
  if (it.aggregator == Aggregator::twa) return save_area(out, rule);
  if (has_extremes(it.aggregator)) {
    out.real(it.count == 0 ? -DBL_MAX : it.high);
    out.real(it.count == 0 ? DBL_MAX : it.low);
  } else if (it.aggregator == Aggregator::avg) {
    out.real(it.sum);
    out.real(static_cast<double>(it.count));
    out.number(it.is_mean ? 1 : 0);
  } else if (is_variance(it.aggregator)) {
    out.real(it.sum);
    out.real(it.squares);
    out.number(it.count);
  } else {
    out.real(it.count == 0 ? 0 : it.result());
    if (it.aggregator == Aggregator::first) out.number(it.count == 0 ? 1 : 0);
  }
}

Result<> set_count(const FigureReader& in, Accumulator& it, double count) {
  if (!(count >= 0 && count < 0x1p63)) return in.corrupt("a rule has an impossible count");
  it.count = static_cast<std::uint64_t>(count);
  return {};
}

Result<> load_one_value(FigureReader& in, Accumulator& it, std::uint64_t version) {
  TRY(const double value, in.real());
  const bool is_first = it.aggregator == Aggregator::first;
  if (version >= kWithPolicy && (is_first || version < kWithoutFlagOfSums)) {
    TRY(const std::uint64_t is_empty, in.number());
    if (is_first && is_empty != 0) it.count = 0;
  }
  it.sum = it.first = it.last.value = value;
  return is_count(it.aggregator) ? set_count(in, it, value) : Result<>();
}

// Where the file has no count, `it.count` stays 1 or 0, which says whether there are samples.
Result<> load_gathered(FigureReader& in, Rule& rule, std::uint64_t version) {
  Accumulator& it = rule.gathered;
  if (it.aggregator == Aggregator::twa) return load_area(in, rule);
  if (has_extremes(it.aggregator)) {
    TRY(it.high, in.real());
    TRY(it.low, in.real());
    // For MIN and MAX, Redis leaves the other extreme as it began.
    if (it.high == -DBL_MAX && it.low == DBL_MAX) it.count = 0;
    if (version < kWithAlignment) TRY_DO(in.text());
    return {};
  }
  if (it.aggregator != Aggregator::avg && !is_variance(it.aggregator))
    return load_one_value(in, it, version);
  TRY(it.sum, in.real());
  TRY(const double second, in.real());
  if (it.aggregator != Aggregator::avg) {
    it.squares = second;
    return in.number_into(it.count);
  }
  if (version >= kWithOverflow) TRY_DO(in.number_into(it.is_mean));
  return set_count(in, it, second);
}

}  // namespace

bool needs_nan_version(const Rule& rule) {
  return rule.gathered.aggregator >= Aggregator::count_nan ||
         (rule.open && rule.gathered.count == 0);
}

void save_rule(FigureWriter& out, const Rule& rule, std::uint64_t version) {
  out.text([&] { return rule.destination; });
  out.number(static_cast<std::uint64_t>(rule.duration));
  out.number(static_cast<std::uint64_t>(rule.alignment));
  out.number(std::to_underlying(rule.gathered.aggregator));
  out.number(rule.open ? static_cast<std::uint64_t>(rule.open->start) : kNoOpenBucket);
  if (version >= kWithNan) out.number(rule.gathered.count == 0 ? 0 : 1);
  save_gathered(out, rule);
}

Result<Rule> load_rule(FigureReader& in, std::uint64_t version) {
  TRY(const Bytes destination, in.text());
  Rule rule{std::string(destination)};
  TRY_DO(in.number_into(rule.duration));
  if (version >= kWithAlignment) TRY_DO(in.number_into(rule.alignment));
  TRY(const std::uint64_t aggregator, in.number());
  TRY(const std::uint64_t start, in.number());
  bool has_samples = true;
  if (version >= kWithNan) TRY_DO(in.number_into(has_samples));
  if (rule.duration == 0 || aggregator == 0 || aggregator >= std::size(config::kAggregatorNames) ||
      (start > kTimestampMax && start != kNoOpenBucket))
    return in.corrupt("a compaction rule is not valid");
  const Accumulator empty{static_cast<Aggregator>(aggregator)};
  rule.gathered = empty;
  rule.gathered.count = has_samples ? 1 : 0;
  if (start != kNoOpenBucket) rule.open = rule.bucket_of(static_cast<Timestamp>(start));
  TRY_DO(load_gathered(in, rule, version));
  if (!rule.open) rule.gathered = empty;
  return rule;
}

}  // namespace banyan::time_series
