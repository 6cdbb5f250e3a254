#include "data/time_series/queries/range_query.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>

#include "base/number.h"

namespace banyan::time_series {
namespace {

bool is_either(Bytes word, Bytes name, Bytes sign) {
  return equals_ignoring_case(word, name) || word == sign;
}

// These functions take the words after their option, and return how many they have used.
Result<std::size_t> read_count(Words rest, RangeQuery& query) {
  if (rest.empty()) return refuse("COUNT argument is missing");
  const std::optional<std::int64_t> count = parse_int(rest[0]);
  if (!count) return refuse("Couldn't parse COUNT");
  if (*count < 1) return refuse("Invalid COUNT value");
  query.rows_max = static_cast<std::uint64_t>(*count);
  return 1;
}

Result<std::size_t> read_values(Words rest, RangeQuery& query) {
  if (rest.size() < 2) return refuse("FILTER_BY_VALUE one or more arguments are missing");
  const std::optional<double> low = parse_double(rest[0]), high = parse_double(rest[1]);
  if (!low || !high) return refuse(low ? "Couldn't parse MAX" : "Couldn't parse MIN");
  query.values = {*low, *high};
  return 2;
}

Result<std::size_t> read_times(Words rest, RangeQuery& query) {
  query.times.clear();
  for (const Bytes word : rest) {
    const std::optional<Timestamp> time = parse_timestamp(word);
    if (!time) break;
    query.times.push_back(*time);
  }
  if (query.times.empty()) return refuse("FILTER_BY_TS one or more arguments are missing");
  std::ranges::sort(query.times);
  return query.times.size();
}

}  // namespace

std::unexpected<Error> refuse(Bytes text) { return fail(fmt::format("TSDB: {}", text)); }

std::unexpected<Error> wrong_word_count(Bytes command) {
  return fail(fmt::format("wrong number of arguments for '{}' command", lower(command)));
}

std::optional<Timestamp> parse_timestamp(Bytes text) {
  const std::optional<std::int64_t> time = parse_int(text);
  return time && *time >= 0 ? time : std::nullopt;
}

Result<TimeRange> parse_time_range(Bytes from, Bytes to) {
  const std::optional<Timestamp> first = from == "-" ? 0 : parse_timestamp(from);
  const std::optional<Timestamp> last = to == "+" ? kTimestampMax : parse_timestamp(to);
  if (!first || !last) return refuse(first ? "wrong toTimestamp" : "wrong fromTimestamp");
  return TimeRange{*first, *last};
}

Result<Aggregation> parse_aggregation(Words words) {
  const std::optional<std::int64_t> duration =
      words.size() < 2 ? std::nullopt : parse_int(words[1]);
  if (!duration) return refuse("Couldn't parse AGGREGATION");
  Aggregation found{.duration = *duration};
  for (const auto name : std::views::split(words[0], ',')) {
    if (name.empty()) return refuse("Empty aggregation type in list");
    if (found.aggregators.size() == std::size(config::kAggregatorNames))
      return refuse("Too many aggregation types");
    const std::optional<Aggregator> aggregator = config::parse_aggregator(Bytes(name));
    if (!aggregator) return refuse("Unknown aggregation type");
    found.aggregators.push_back(*aggregator);
  }
  if (found.aggregators.empty()) return refuse("Unknown aggregation type");
  if (*duration <= 0) return refuse("bucketDuration must be greater than zero");
  return found;
}

Result<> RangeParser::begin(RangeQuery& query) const {
  TRY(query.range, parse_time_range(words_[first_], words_[first_ + 1]));
  return {};
}

Result<std::size_t> RangeParser::read_option(std::size_t at, RangeQuery& query) {
  const auto is = [&](Bytes name) { return equals_ignoring_case(words_[at], name); };
  const Words rest = words_.subspan(at + 1);
  std::size_t used = 0;
  if (is("COUNT") || is("FILTER_BY_VALUE") || is("FILTER_BY_TS")) {
    TRY(used, (is("COUNT")          ? read_count
               : is("FILTER_BY_TS") ? read_times
                                    : read_values)(rest, query));
  } else if (is("AGGREGATION")) {
    TRY(static_cast<Aggregation&>(query), parse_aggregation(rest));
    aggregation_at_ = at;
    used = 2;
  } else if (is("ALIGN") || is("BUCKETTIMESTAMP")) {
    if (rest.empty()) return wrong_word_count(words_[0]);
    (is("ALIGN") ? align_at_ : bucket_time_at_) = at;
    used = 1;
  } else if (is("EMPTY")) {
    empty_at_ = at;
  } else if (is("LATEST")) {
    query.wants_latest = true;
  }
  return at + 1 + used;
}

Result<> RangeParser::apply_bucket_options(RangeQuery& query) const {
  query.wants_empty = empty_at_ != 0;
  if (query.wants_empty && empty_at_ != aggregation_at_ + 3 && empty_at_ != aggregation_at_ + 5)
    return refuse("EMPTY flag should be the 3rd or 5th flag after AGGREGATION flag");
  if (bucket_time_at_ == 0) return {};
  if (bucket_time_at_ != aggregation_at_ + 3 && bucket_time_at_ != aggregation_at_ + 4)
    return refuse("BUCKETTIMESTAMP flag should be the 3rd or 4th flag after AGGREGATION flag");
  const Bytes word = words_[bucket_time_at_ + 1];
  if (is_either(word, "end", "+"))
    query.time_in_bucket = query.duration;
  else if (is_either(word, "mid", "~"))
    query.time_in_bucket = query.duration / 2;
  else if (!is_either(word, "start", "-"))
    return refuse("unknown BUCKETTIMESTAMP parameter");
  return {};
}

Result<> RangeParser::apply_alignment(RangeQuery& query) const {
  const Bytes word = words_[align_at_ + 1];
  const bool is_start = is_either(word, "start", "-"), is_end = is_either(word, "end", "+");
  const std::optional<Timestamp> time = is_start ? query.range.from
                                        : is_end ? query.range.to
                                                 : parse_timestamp(word);
  if (!time) return refuse("unknown ALIGN parameter");
  if (aggregation_at_ == 0) return refuse("ALIGN parameter can only be used with AGGREGATION");
  if (is_start && words_[first_] == "-")
    return refuse("start alignment can only be used with explicit start timestamp");
  if (is_end && words_[first_ + 1] == "+")
    return refuse("end alignment can only be used with explicit end timestamp");
  query.alignment = *time;
  return {};
}

Result<> RangeParser::end(RangeQuery& query) const {
  if (aggregation_at_ != 0) TRY_DO(apply_bucket_options(query));
  return align_at_ == 0 ? Result<>() : apply_alignment(query);
}

Result<RangeQuery> parse_range_query(Words words, bool is_reverse) {
  RangeQuery query;
  query.is_reverse = is_reverse;
  RangeParser parser(words, 2);
  TRY_DO(parser.begin(query));
  for (std::size_t at = 4; at < words.size();) {
    TRY(at, parser.read_option(at, query));
  }
  TRY_DO(parser.end(query));
  return query;
}

}  // namespace banyan::time_series
