#include "data/time_series/accumulator.h"

#include <algorithm>
#include <cmath>

namespace banyan::time_series {
namespace {

double distance(std::uint64_t a, std::uint64_t b) {
  return static_cast<double>(a > b ? a - b : b - a);
}
std::uint64_t time_of(Sample sample) { return static_cast<std::uint64_t>(sample.time); }

// Returns the area between a sample and an edge, beyond which the neighbour lies.
double area_to_edge(Sample inside, std::uint64_t edge, Sample neighbour) {
  const double at_edge = inside.time < neighbour.time ? interpolate(inside, neighbour, edge)
                                                      : interpolate(neighbour, inside, edge);
  return (at_edge + inside.value) * distance(time_of(inside), edge) / 2;
}

// Returns how many samples were not NaN.
template <class Visit>
std::uint64_t for_each_number(std::span<const Sample> samples, const Visit& visit) {
  std::uint64_t count = 0;
  for (const Sample& each : samples) {
    if (std::isnan(each.value)) [[unlikely]]
      continue;
    visit(each);
    ++count;
  }
  return count;
}

void add_to_extremes(Accumulator& it, std::span<const Sample> samples) {
  double low = it.count == 0 ? INFINITY : it.low, high = it.count == 0 ? -INFINITY : it.high;
  it.count += for_each_number(samples, [&](Sample each) {
    low = std::min(low, each.value);
    high = std::max(high, each.value);
  });
  it.low = low;
  it.high = high;
}

void add_to_sum(Accumulator& it, std::span<const Sample> samples) {
  double sum = it.sum;
  const std::uint64_t count = for_each_number(samples, [&](Sample each) { sum += each.value; });
  if (it.aggregator == Aggregator::sum || (!it.is_mean && std::isfinite(sum))) [[likely]] {
    it.sum = sum;
    it.count += count;
    return;
  }
  (void)for_each_number(samples, [&it](Sample each) {
    const auto total = static_cast<double>(++it.count);
    if (it.is_mean) {
      it.sum += each.value / total - it.sum / total;
    } else {
      it.is_mean =
          std::isinf(it.sum + each.value) && std::isfinite(it.sum) && std::isfinite(each.value);
      it.sum = it.is_mean ? it.sum / total + each.value / total : it.sum + each.value;
    }
  });
}

void add_to_ends(Accumulator& it, std::span<const Sample> samples) {
  (void)for_each_number(samples, [&it](Sample each) {
    if (it.count++ == 0) it.first = each.value;
    it.last = each;
  });
}

void add_to_squares(Accumulator& it, std::span<const Sample> samples) {
  if (it.is_shifted && it.count == 0)
    if (const auto number =
            std::ranges::find_if(samples, [](Sample s) { return !std::isnan(s.value); });
        number != samples.end())
      it.first = number->value;
  double sum = it.sum, squares = it.squares;
  const double shift = it.is_shifted ? it.first : 0;
  it.count += for_each_number(samples, [&](Sample each) {
    sum += each.value - shift;
    squares += (each.value - shift) * (each.value - shift);
  });
  it.sum = sum;
  it.squares = squares;
}

void add_to_area(Accumulator& it, std::span<const Sample> samples) {
  (void)for_each_number(samples, [&it](Sample each) {
    if (it.count != 0)
      it.sum += (it.last.value + each.value) * distance(time_of(each), time_of(it.last)) / 2;
    else if (it.has_neighbour)
      it.sum += area_to_edge(each, it.since, it.last);
    else
      it.since = time_of(each);
    it.last = each;
    ++it.count;
  });
}

double variance_of(const Accumulator& it, bool is_of_sample) {
  const auto count = static_cast<double>(it.count);
  if (it.count == 1) return 0;
  const double deviations = it.squares - it.sum * it.sum / count;
  return (deviations < 0 ? 0 : deviations) / (is_of_sample ? count - 1 : count);
}

}  // namespace

Bucket Bucket::of(Timestamp time, std::int64_t duration, std::int64_t alignment) {
  std::int64_t offset = (time - alignment) % duration;
  if (offset < 0) offset += duration;
  return {std::max<Timestamp>(time - offset, 0),
          static_cast<std::uint64_t>(time) + static_cast<std::uint64_t>(duration - offset)};
}

Timestamp Bucket::last_time() const {
  return static_cast<Timestamp>(std::min<std::uint64_t>(end - 1, kTimestampMax));
}

double interpolate(Sample earlier, Sample later, std::uint64_t time) {
  return earlier.value + distance(time, time_of(earlier)) * (later.value - earlier.value) /
                             distance(time_of(later), time_of(earlier));
}

void Accumulator::add(std::span<const Sample> samples) {
  const auto numbers = [samples] { return for_each_number(samples, [](Sample) {}); };
  switch (aggregator) {
    case Aggregator::min:
    case Aggregator::max:
    case Aggregator::range:
      return add_to_extremes(*this, samples);
    case Aggregator::sum:
    case Aggregator::avg:
      return add_to_sum(*this, samples);
    case Aggregator::first:
    case Aggregator::last:
      return add_to_ends(*this, samples);
    case Aggregator::std_p:
    case Aggregator::std_s:
    case Aggregator::var_p:
    case Aggregator::var_s:
      return add_to_squares(*this, samples);
    case Aggregator::twa:
      return add_to_area(*this, samples);
    case Aggregator::count:
      return void(count += numbers());
    case Aggregator::count_nan:
      return void(count += samples.size() - numbers());
    case Aggregator::count_all:
      return void(count += samples.size());
  }
}

void Accumulator::begin_at(std::uint64_t edge, Sample neighbour) {
  has_neighbour = true;
  since = edge;
  last = neighbour;
}

double Accumulator::result_until(std::uint64_t edge, Sample neighbour) const {
  if (edge == since) return last.value;
  return (sum + area_to_edge(last, edge, neighbour)) / distance(edge, since);
}

double Accumulator::result() const {
  switch (aggregator) {
    case Aggregator::min:
      return low;
    case Aggregator::max:
      return high;
    case Aggregator::range:
      return high - low;
    case Aggregator::sum:
      return sum;
    case Aggregator::avg:
      return is_mean ? sum : sum / static_cast<double>(count);
    case Aggregator::first:
      return first;
    case Aggregator::last:
      return last.value;
    case Aggregator::std_p:
    case Aggregator::std_s:
      return std::sqrt(variance_of(*this, aggregator == Aggregator::std_s));
    case Aggregator::var_p:
    case Aggregator::var_s:
      return variance_of(*this, aggregator == Aggregator::var_s);
    case Aggregator::twa:
      return time_of(last) == since ? last.value : sum / distance(time_of(last), since);
    case Aggregator::count:
    case Aggregator::count_nan:
    case Aggregator::count_all:
      break;
  }
  return static_cast<double>(count);
}

bool Accumulator::ignores_order() const {
  return aggregator != Aggregator::first && aggregator != Aggregator::last &&
         aggregator != Aggregator::twa;
}

bool Accumulator::try_correct(std::optional<double> old, double value) {
  if (count == 0) return false;
  if (aggregator == Aggregator::first) return true;
  if (!old || !ignores_order() || is_mean || !std::isfinite(*old) || !std::isfinite(value))
    return false;
  const bool loses_low = aggregator != Aggregator::max && *old == low && value > low;
  const bool loses_high = aggregator != Aggregator::min && *old == high && value < high;
  if (aggregator == Aggregator::min || aggregator == Aggregator::max ||
      aggregator == Aggregator::range) {
    if (loses_low || loses_high) return false;
    low = std::min(low, value);
    high = std::max(high, value);
  } else if (!is_count(aggregator)) {
    sum += value - *old;
    if (is_variance(aggregator)) squares += value * value - *old * *old;
  }
  return true;
}

bool Accumulator::is_imprecise() const {
  constexpr double kCancelled = 1e-6;
  return is_variance(aggregator) && !is_shifted && count > 1 &&
         !(squares - sum * sum / static_cast<double>(count) >= squares * kCancelled);
}

}  // namespace banyan::time_series
