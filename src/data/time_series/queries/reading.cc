#include "data/time_series/queries/reading.h"

#include <algorithm>
#include <cmath>

namespace banyan::time_series {
namespace {

constexpr std::int64_t kWorkOfSample = 5, kWorkOfRow = 40, kWorkOfSeek = 3000;

TimeRange range_to_read(const View& view, const RangeQuery& query) {
  TimeRange range{std::max(query.range.from, view.horizon), query.range.to};
  if (query.times.empty()) return range;
  return {std::max(range.from, query.times.front()), std::min(range.to, query.times.back())};
}

std::span<Sample> filtered(std::span<Sample> samples, const RangeQuery& query) {
  if (query.times.empty() && !query.values) return samples;
  const auto rest = std::ranges::remove_if(samples, [&query](Sample each) {
    return (query.values &&
            !(each.value >= query.values->first && each.value <= query.values->second)) ||
           (!query.times.empty() && !std::ranges::binary_search(query.times, each.time));
  });
  return samples.first(samples.size() - rest.size());
}

double average_between(Sample before, Sample after, std::uint64_t begin, std::uint64_t end) {
  return (interpolate(before, after, begin) + interpolate(before, after, end)) / 2;
}

}  // namespace

Reading::Reading(const View& view, const RangeQuery& query)
    : view_(view),
      query_(query),
      has_twa_(std::ranges::count(query.aggregators, Aggregator::twa) != 0),
      cursor_(view.samples, range_to_read(view, query), query.is_reverse),
      rows_left_(query.rows_max),
      last_value_(NAN) {
  for (const Aggregator each : query.aggregators) gathered_.push_back({each});
  const TimeRange range = range_to_read(view, query);
  if (view.latest && view.latest->time >= range.from && view.latest->time <= range.to &&
      (view.samples.empty() || view.latest->time > view.samples.last().time))
    latest_ = view.latest;
}

bool Reading::advance(std::string& rows, std::int64_t& work) {
  while (rows_left_ != 0) {
    if (work <= 0) return false;
    if (gap_.range.from <= gap_.range.to) {
      write_empty_bucket(rows);
      work -= kWorkOfRow * std::ssize(gathered_);
    } else if (is_at_end_) {
      break;
    } else if (!unread_.empty()) {
      take_run(rows, work);
    } else if (!fetch(work)) {
      finish(rows, work);
    }
  }
  return true;
}

// Returns false at the end. Otherwise the filters may still have left nothing.
bool Reading::fetch(std::int64_t& work) {
  std::span<Sample> some = latest_ && query_.is_reverse ? std::span<Sample>() : cursor_.next();
  if (some.empty() && latest_) {
    latest_room_ = *std::exchange(latest_, std::nullopt);
    some = {&latest_room_, 1};
  }
  work -= kWorkOfRow + kWorkOfSample * std::ssize(some);
  unread_ = filtered(some, query_);
  return !some.empty();
}

void Reading::take_run(std::string& rows, std::int64_t& work) {
  if (gathered_.empty()) {
    const std::size_t count = std::min<std::uint64_t>(unread_.size(), rows_left_);
    append_samples(rows, std::exchange(unread_, {}).first(count));
    rows_left_ -= count;
    return;
  }
  if (!bucket_ || !bucket_->contains(unread_.front().time))
    enter_bucket(unread_.front(), rows, work);
  const Bucket bucket = *bucket_;
  const auto is_inside = [bucket](const Sample& each) { return bucket.contains(each.time); };
  const auto end =
      is_inside(unread_.back()) ? unread_.end() : std::ranges::find_if_not(unread_, is_inside);
  const std::span<const Sample> run(unread_.begin(), end);
  for (Accumulator& each : gathered_) each.add(run);
  unread_ = {end, unread_.end()};
  work -= (kWorkOfRow + std::ssize(run)) * std::ssize(gathered_);
}

void Reading::enter_bucket(Sample first, std::string& rows, std::int64_t& work) {
  const std::optional<Bucket> left = bucket_;
  if (left) write_bucket(first, rows, work);
  bucket_ = Bucket::of(first.time, query_.duration, query_.alignment);
  if (query_.wants_empty) begin_gap(left, bucket_, work);
  for (Accumulator& each : gathered_) {
    std::optional<Sample> previous;
    if (each.aggregator == Aggregator::twa && !left)
      previous = neighbour_of(first, !query_.is_reverse, work);
    else if (each.aggregator == Aggregator::twa && each.count != 0)
      previous = each.last;
    each = {.aggregator = each.aggregator, .is_shifted = true};
    if (previous)
      each.begin_at(query_.is_reverse ? last_edge(*bucket_) : first_edge(*bucket_), *previous);
  }
}

void Reading::finish(std::string& rows, std::int64_t& work) {
  is_at_end_ = true;
  if (bucket_) write_bucket(std::nullopt, rows, work);
  if (query_.wants_empty) begin_gap(bucket_, std::nullopt, work);
}

void Reading::begin_row(const Bucket& bucket, std::string& rows) {
  --rows_left_;
  append_cell(rows, bucket.start + std::min(query_.time_in_bucket, kTimestampMax - bucket.start));
}

void Reading::write_bucket(std::optional<Sample> next, std::string& rows, std::int64_t& work) {
  const auto has_samples = [](const Accumulator& each) { return each.count != 0; };
  if (!query_.wants_empty && std::ranges::none_of(gathered_, has_samples)) return;
  begin_row(*bucket_, rows);
  for (const Accumulator& each : gathered_) {
    double value = has_samples(each) ? each.result() : empty_value(each.aggregator);
    if (each.aggregator == Aggregator::last) last_value_ = value;
    if (each.aggregator == Aggregator::twa && !has_samples(each)) {
      value = average_without_samples(*bucket_, work);
    } else if (each.aggregator == Aggregator::twa) {
      const auto beyond = next ? next : neighbour_of(each.last, query_.is_reverse, work);
      if (beyond && !std::isnan(beyond->value))
        value = each.result_until(query_.is_reverse ? first_edge(*bucket_) : last_edge(*bucket_),
                                  *beyond);
    }
    append_cell(rows, value);
  }
}

// ---- Empty buckets.

// A bucket that is missing stands for an end of the range.
void Reading::begin_gap(std::optional<Bucket> left, std::optional<Bucket> entered,
                        std::int64_t& work) {
  if (!has_twa_ && (!left || !entered)) return;
  const std::optional<Bucket>& earlier = query_.is_reverse ? entered : left;
  const std::optional<Bucket>& later = query_.is_reverse ? left : entered;
  if (earlier && earlier->last_time() == kTimestampMax) return;
  const TimeRange range{earlier ? earlier->last_time() + 1 : query_.range.from,
                        later ? later->start - 1 : query_.range.to};
  if (range.from > range.to) return;
  if (has_twa_) {
    const std::uint64_t edge = first_edge(
        Bucket::of(query_.is_reverse ? range.to : range.from, query_.duration, query_.alignment));
    const std::vector<Sample> before = neighbours(edge, true, 1, work);
    const std::vector<Sample> after = neighbours(edge, false, 1, work);
    if (before.empty() || after.empty()) return;
    gap_.before = before[0];
    gap_.after = after[0];
  }
  gap_.range = range;
}

void Reading::write_empty_bucket(std::string& rows) {
  TimeRange& range = gap_.range;
  const Bucket bucket =
      Bucket::of(query_.is_reverse ? range.to : range.from, query_.duration, query_.alignment);
  begin_row(bucket, rows);
  for (const Aggregator each : query_.aggregators)
    append_cell(
        rows, each == Aggregator::twa
                  ? average_between(gap_.before, gap_.after, first_edge(bucket), last_edge(bucket))
                  : empty_value(each));
  if (query_.is_reverse)
    range.to = bucket.start - 1;
  else
    range = bucket.ends_after(range.to) ? Gap().range : TimeRange{bucket.last_time() + 1, range.to};
}

double Reading::empty_value(Aggregator aggregator) const {
  if (aggregator == Aggregator::last) return last_value_;
  return aggregator == Aggregator::sum || is_count(aggregator) ? 0 : NAN;
}

// At an end of the series, the nearest value holds for half of the interval before it.
double Reading::average_without_samples(const Bucket& bucket, std::int64_t& work) const {
  const std::uint64_t begin = first_edge(bucket), end = last_edge(bucket);
  const std::vector<Sample> before = neighbours(begin, true, 2, work);
  const std::vector<Sample> after = neighbours(end, false, 2, work);
  if (!before.empty() && !after.empty()) return average_between(before[0], after[0], begin, end);
  const std::vector<Sample>& side = before.empty() ? after : before;
  if (side.size() < 2) return NAN;
  const auto nearest = static_cast<std::uint64_t>(side[0].time);
  const auto reach = static_cast<std::uint64_t>(std::abs(side[0].time - side[1].time) / 2);
  return (before.empty() ? nearest - end : begin - nearest) < reach ? side[0].value : NAN;
}

// ---- What TWA needs from beyond a bucket.

std::vector<Sample> Reading::neighbours(std::uint64_t time, bool are_earlier, std::size_t count,
                                        std::int64_t& work) const {
  work -= kWorkOfSeek;
  if (are_earlier ? time == 0 : time > kTimestampMax) return {};
  const TimeRange range = are_earlier
                              ? TimeRange{view_.horizon, static_cast<Timestamp>(time - 1)}
                              : TimeRange{std::max(view_.horizon, static_cast<Timestamp>(time))};
  return first_numbers(view_.samples, range, are_earlier, count);
}

std::optional<Sample> Reading::neighbour_of(Sample sample, bool is_earlier,
                                            std::int64_t& work) const {
  const std::uint64_t time = static_cast<std::uint64_t>(sample.time) + (is_earlier ? 0 : 1);
  const std::vector<Sample> found = neighbours(time, is_earlier, 1, work);
  return found.empty() ? std::nullopt : std::optional(found[0]);
}

std::uint64_t Reading::first_edge(const Bucket& bucket) const {
  return static_cast<std::uint64_t>(std::max(bucket.start, query_.range.from));
}

std::uint64_t Reading::last_edge(const Bucket& bucket) const {
  return std::min(bucket.end, static_cast<std::uint64_t>(query_.range.to));
}

}  // namespace banyan::time_series
