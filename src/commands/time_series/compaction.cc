#include "commands/time_series/compaction.h"

#include <algorithm>
#include <cmath>

#include "commands/time_series/links.h"

namespace banyan::series_commands {
namespace {

using commands::Database;
using commands::EventKind;
using time_series::Accumulator;
using time_series::Added;
using time_series::Aggregator;
using time_series::Bucket;
using time_series::Cursor;
using time_series::Rule;
using time_series::TimeRange;

// Returns what `empty` gathers from the stored samples of the bucket.
Accumulator gather(const Series& source, const Bucket& bucket, Accumulator empty) {
  const Timestamp horizon = source.horizon();
  if (empty.aggregator == Aggregator::twa)
    for (const Sample& before :
         first_numbers(source.samples(), {horizon, bucket.start - 1}, true, 1))
      empty.begin_at(static_cast<std::uint64_t>(bucket.start), before);
  Cursor cursor(source.samples(), {std::max(bucket.start, horizon), bucket.last_time()});
  for (std::span<Sample> some = cursor.next(); !some.empty(); some = cursor.next()) empty.add(some);
  return empty;
}

// A rule saves plain sums, in which the digits of a small variance of large values cancel. It is
// then computed from the samples, unless some of them have expired.
double result_so_far(const Series& source, const Rule& rule) {
  const Accumulator& running = rule.gathered;
  if (!running.is_imprecise()) return running.result();
  const Accumulator again =
      gather(source, *rule.open, {.aggregator = running.aggregator, .is_shifted = true});
  return (again.count == running.count ? again : running).result();
}

Timestamp first_time(const Series& series) { return series.samples().chunk(0).first.time; }

// A deletion of the newest samples moves the horizon back, but the chunks that were freed stay so.
// The destination then has earlier buckets than the source has samples. Both must have samples.
bool has_freed_samples(const Series& source, const Series& destination, const Bucket& bucket) {
  return first_time(destination) < bucket.start && bucket.start < first_time(source);
}

// Whether a late sample needs the others of its bucket, and nothing shows that some have expired.
// The first chunk can also begin at the horizon by chance, so this is not asked for each sample.
bool needs_whole_bucket(Accumulator gathered, const Series& source, Sample sample,
                        std::optional<double> replaced) {
  const Aggregator kind = gathered.aggregator;
  if (kind == Aggregator::last || gathered.count == 0) return true;
  if (kind == Aggregator::first || kind == Aggregator::twa)
    return sample.time == first_time(source);
  return first_time(source) >= source.horizon() && !gathered.try_correct(replaced, sample.value);
}

// Takes a late sample into what a rule has gathered from samples of which some have expired. An
// extreme that is overwritten stays, because the next one is unknown.
void correct(Accumulator& gathered, const Series& source, const Bucket& open, Sample sample,
             std::optional<double> replaced) {
  if (gathered.try_correct(replaced, sample.value) || std::isnan(sample.value)) return;
  if (replaced && std::isnan(*replaced)) replaced.reset();
  const Aggregator kind = gathered.aggregator;
  if (kind != Aggregator::twa) {
    const bool is_extreme =
        kind == Aggregator::min || kind == Aggregator::max || kind == Aggregator::range;
    if (is_extreme || (!replaced && kind != Aggregator::count_all)) gathered.add(sample);
    return;
  }
  const auto before = first_numbers(source.samples(), {open.start, sample.time - 1}, true, 1);
  const auto after = first_numbers(source.samples(), {sample.time + 1}, false, 1);
  if (after.empty() && !replaced) return gathered.add(sample);
  if (before.empty()) return;
  const Sample left = before[0], right = after.empty() ? sample : after[0];
  const double old =
      replaced ? *replaced : interpolate(left, right, static_cast<std::uint64_t>(sample.time));
  gathered.sum += (sample.value - old) * static_cast<double>(right.time - left.time) / 2;
  if (after.empty()) gathered.last = sample;
}

}  // namespace

std::span<Rule> Compaction::rules() {
  if (source_.links() == nullptr) return {};
  return source_.links_to_change().rules;
}

Series* Compaction::writable_destination(const Rule& rule) {
  const Database::Place place = find_destination(call_.db, source_, rule);
  return place ? &writable(call_.db, place) : nullptr;
}

void Compaction::put(const Rule& rule, Series& destination, Sample sample) {
  const Added added = destination.add(sample, config::DuplicatePolicy::last);
  if (added > Added::replaced) return;
  const store::Key key = call_.db.key(rule.destination);
  added == Added::appended ? call_.db.changed(key, EventKind::module, "ts.add:dest")
                           : call_.db.changed_quietly(key);
  if (call_.effects().wanted())
    changes_.push_back({&rule, &destination, {sample.time, sample.time}, false});
}

bool Compaction::erase(const Rule& rule, Series& destination, TimeRange range) {
  if (destination.erase(range.from, range.to) == 0) return false;
  call_.db.changed_quietly(call_.db.key(rule.destination));
  if (call_.effects().wanted()) changes_.push_back({&rule, &destination, range, true});
  return true;
}

// Only what has remained of the changes is logged, so that a replica need not repeat any step.
void Compaction::log_changes() {
  for (const auto& [rule, destination, range, is_erased] : std::exchange(changes_, {})) {
    const std::string from = std::to_string(range.from);
    if (is_erased) {
      call_.effects().instead({"TS.DEL", rule->destination, from, std::to_string(range.to)});
    } else if (const std::optional<double> value = destination->samples().find(range.from);
               value && range.from >= destination->horizon()) {
      // Redis reads no "inf", so an overflow reaches its replicas only through their own rules.
      if (std::isinf(*value)) continue;
      call_.effects().instead({"TS.ADD", rule->destination, from,
                               std::isnan(*value) ? "nan" : format_double(*value), "ON_DUPLICATE",
                               "LAST"});
    }
  }
}

// When a late sample adds the newest bucket of a destination, Redis does not note its time, and
// would store it again for a TS.ADD that came afterwards.
void Compaction::log_with(std::span<const Bytes> command) {
  if (is_late_) log_changes();
  call_.effects().instead(command);
  log_changes();
}

// ---- New samples.

void Compaction::close_bucket(Rule& rule, Series& destination, Sample next) {
  const Accumulator closed = rule.gathered;
  const bool is_twa = closed.aggregator == Aggregator::twa;
  if (closed.count != 0)
    put(rule, destination,
        {rule.open->start, is_twa && !std::isnan(next.value)
                               ? closed.result_until(rule.open->end, next)
                               : result_so_far(source_, rule)});
  rule.open = rule.bucket_of(next.time);
  rule.gathered = {closed.aggregator};
  if (is_twa && closed.count != 0)
    rule.gathered.begin_at(static_cast<std::uint64_t>(rule.open->start), closed.last);
}

void Compaction::feed(Rule& rule, Series& destination, Sample sample) {
  if (!rule.open->ends_after(sample.time)) close_bucket(rule, destination, sample);
  rule.gathered.add(sample);
}

// The samples count as they were before the new one let some of them expire. A closed bucket that
// had already lost samples is left out, because its value would be wrong.
void Compaction::catch_up(Rule& rule, Series& destination, Timestamp last_time,
                          Timestamp next_time) {
  Timestamp from = rule.open->last_time() + 1;
  if (const std::int64_t retention = source_.options.retention;
      retention != 0 && last_time - retention > from) {
    const Bucket cut = rule.bucket_of(last_time - retention);
    from = cut.start == last_time - retention || cut.ends_after(next_time) ? last_time - retention
                                                                           : cut.last_time() + 1;
  }
  Cursor missed(source_.samples(), {from, last_time});
  for (std::span<Sample> some = missed.next(); !some.empty(); some = missed.next())
    for (const Sample& each : some) feed(rule, destination, each);
}

void Compaction::after_append(Sample sample, Timestamp last_time) {
  for (Rule& rule : rules()) {
    if (!rule.open) rule.open = rule.bucket_of(sample.time);
    if (rule.open->contains(sample.time)) [[likely]] {
      rule.gathered.add(sample);
      continue;
    }
    Series* const destination = writable_destination(rule);
    if (destination == nullptr) continue;
    if (sample.time < rule.open->start) {  // a deletion has left the newest bucket closed
      const Bucket closed = rule.bucket_of(sample.time);
      if (!destination->samples().find(closed.start) ||
          !has_freed_samples(source_, *destination, closed))
        write_again(rule, *destination, closed);
      continue;
    }
    if (!rule.open->ends_after(last_time)) catch_up(rule, *destination, last_time, sample.time);
    feed(rule, *destination, sample);
  }
}

// ---- Changes of the past.

void Compaction::gather_again(Rule& rule, const Bucket& bucket) {
  rule.open = bucket;
  rule.gathered = gather(source_, bucket, {rule.gathered.aggregator});
}

// If some samples of the bucket have expired, the value that was computed with them is the better.
void Compaction::write_again(const Rule& rule, Series& destination, const Bucket& bucket) {
  if (bucket.start < source_.horizon() && destination.samples().find(bucket.start)) return;
  const Accumulator all =
      gather(source_, bucket, {.aggregator = rule.gathered.aggregator, .is_shifted = true});
  if (all.count == 0) return void(erase(rule, destination, {bucket.start, bucket.start}));
  double value = all.result();
  if (all.aggregator == Aggregator::twa)
    for (const Sample& next : first_numbers(source_.samples(), {bucket.last_time() + 1}, false, 1))
      value = all.result_until(bucket.end, next);
  put(rule, destination, {bucket.start, value});
}

// The open bucket is computed again from its samples, unless some of them may have expired.
void Compaction::after_late_sample(Timestamp time, std::optional<double> replaced) {
  is_late_ = true;
  const Sample sample{time, source_.samples().find(time).value_or(NAN)};
  for (Rule& rule : rules()) {
    const Bucket bucket = rule.bucket_of(sample.time);
    const Bucket open = rule.open.value_or(rule.bucket_of(source_.samples().last().time));
    if (bucket.start < open.start) {
      if (Series* const destination = writable_destination(rule))
        write_again(rule, *destination, bucket);
    } else if (bucket.start == open.start) {
      if (rule.open && !replaced && rule.gathered.ignores_order()) {
        rule.gathered.add(sample);
      } else if (!rule.open || open.start >= source_.horizon() ||
                 needs_whole_bucket(rule.gathered, source_, sample, replaced)) {
        gather_again(rule, open);
      } else {
        correct(rule.gathered, source_, open, sample, replaced);
      }
    }
  }
}

void Compaction::erase_for_rule(Rule& rule, Series& destination, TimeRange range,
                                Timestamp last_time) {
  const Bucket open = rule.open.value_or(rule.bucket_of(last_time));
  const Bucket first = rule.bucket_of(range.from), last = rule.bucket_of(range.to);
  if (first.start < open.start) {
    (void)erase(rule, destination, {first.last_time() + 1, last.start - 1});
    write_again(rule, destination, first);
    if (last.start < open.start && last.start != first.start) write_again(rule, destination, last);
  }
  if (!rule.open || range.to < open.start || !open.ends_after(range.from)) return;
  gather_again(rule, open);
  if (!source_.samples().empty() && source_.samples().last().time >= open.start) return;
  // The open bucket has lost all its samples, so the one before it is opened again, unless some of
  // its own have expired.
  rule.open.reset();
  rule.gathered = {rule.gathered.aggregator};
  if (source_.samples().empty()) return;
  const Bucket newest = rule.bucket_of(source_.samples().last().time);
  const std::int64_t retention = source_.options.retention;
  const bool was_expiring = retention != 0 && newest.start < last_time - retention;
  if (destination.samples().find(newest.start) &&
      (newest.start < source_.horizon() || (was_expiring && newest.start < first_time(source_))))
    rule.open = rule.bucket_of(newest.last_time() + 1);
  else if (erase(rule, destination, {newest.start, newest.start}))
    gather_again(rule, newest);
}

void Compaction::after_erase(TimeRange range, Timestamp last_time) {
  if (range.from > range.to) return;
  for (Rule& rule : rules()) {
    if (Series* const destination = writable_destination(rule))
      erase_for_rule(rule, *destination, range, last_time);
    else if (rule.open && range.to >= rule.open->start && rule.open->ends_after(range.from) &&
             rule.open->start >= source_.horizon())
      gather_again(rule, Bucket(*rule.open));
  }
}

std::optional<Sample> latest_sample(Database& db, const Series& destination) {
  const Database::Place place = find_source(db, destination);
  if (!place) return std::nullopt;
  const Series& source = series_at(place);
  const Rule& rule =
      *std::ranges::find(source.links()->rules, destination.identity().name(), &Rule::destination);
  if (!rule.open || rule.gathered.count == 0) return std::nullopt;
  return Sample{rule.open->start, result_so_far(source, rule)};
}

}  // namespace banyan::series_commands
