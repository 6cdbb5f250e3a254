// The commands that create a series and change its samples.
#include <algorithm>
#include <cmath>

#include "commands/time_series/compaction.h"
#include "commands/time_series/families.h"
#include "commands/time_series/links.h"
#include "commands/time_series/options.h"
#include "commands/time_series/policy.h"
#include "data/time_series/recipe.h"

namespace banyan::series_commands {

using namespace commands;

namespace {

using config::DuplicatePolicy;
using time_series::Added;

const Options& defaults_of(const Call& call) { return call.db.context().time_series.defaults; }

// Only a series from an old file of Redis has no policy of its own.
DuplicatePolicy policy_of(const Call& call, const Series& series) {
  const DuplicatePolicy own = series.options.on_duplicate;
  return own != DuplicatePolicy::unset ? own : defaults_of(call).on_duplicate;
}

Result<> create_series(Call& call) {
  TRY(Series series, OptionWords(call, 2).make_series(defaults_of(call)));
  if (call.db.place(call.key())) return refuse("key already exists");
  log_definition(call, "TS.CREATE", insert_series(call, call.key(), std::move(series)));
  call.db.changed(call.key(), EventKind::module, "ts.create");
  call.reply.ok();
  return {};
}

Result<> alter_series(Call& call) {
  const OptionWords words(call, 2);
  TRY(const std::string labels, words.packed_labels());
  TRY_DO(words.applied_to({}));
  TRY(const Database::Place place, find_to_change(call, call.key()));
  Series& series = writable(call.db, place);
  const bool is_uncompressed = series.options.is_uncompressed;
  series.options = *words.applied_to(series.options);
  series.options.is_uncompressed = is_uncompressed;
  if (words.has_labels()) {
    place.table->forget_value(*place.entry());
    series.set_labels(labels);
    place.table->note_value(*place.entry());
  }
  call.db.changed(call.key(), EventKind::module, "ts.alter");
  if (words.has_ambiguous_labels()) {
    series.options.on_duplicate = policy_of(call, series);
    log_definition(call, "TS.ALTER", series);
  }
  call.reply.ok();
  return {};
}

// ---- Adding samples.

// Redis takes only the numbers of JSON, so its replicas could not follow any others.
std::optional<double> parse_value(Bytes text) {
  const auto has_digit = [text](std::size_t at) {
    return at < text.size() && text[at] >= '0' && text[at] <= '9';
  };
  const std::size_t first = text.starts_with('-') ? 1 : 0;
  if (!has_digit(first)) {
    const bool is_nan = equals_ignoring_case(text.substr(text.starts_with('+') ? 1 : first), "nan");
    return is_nan ? std::optional<double>(NAN) : std::nullopt;
  }
  std::size_t end = first;
  while (has_digit(end)) ++end;
  const char next = end < text.size() ? to_lower(text[end]) : 'e';
  if ((text[first] == '0' && end > first + 1) || (next == '.' ? !has_digit(end + 1) : next != 'e'))
    return std::nullopt;
  const std::optional<double> value = parse_double(text);
  return value && std::isfinite(*value) ? value : std::nullopt;
}

Result<Sample> parse_sample(const Call& call, std::size_t at) {
  const std::optional<double> value = parse_value(call.arg(at + 1));
  if (!value) return refuse("invalid value");
  const std::optional<std::int64_t> time =
      call.arg(at) == "*" ? call.now() : parse_int(call.arg(at));
  if (!time) return refuse("invalid timestamp");
  if (*time < 0) return refuse("invalid timestamp, must be a nonnegative integer");
  return Sample{*time, *value};
}

// Returns false if the sample has changed nothing.
Result<bool> store_sample(Series& series, Sample sample, DuplicatePolicy policy,
                          Compaction& compaction, Timestamp& reported) {
  const Timestamp last_time = series.samples().empty() ? 0 : series.samples().last().time;
  const std::optional<double> replaced = series.links() != nullptr && sample.time <= last_time
                                             ? series.samples().find(sample.time)
                                             : std::nullopt;
  const Added added = series.add(sample, policy);
  reported = added == Added::ignored ? last_time : sample.time;
  if (added == Added::expired) return refuse("Timestamp is older than retention");
  if (added == Added::refused)
    return refuse(
        "Error at upsert, update is not supported when DUPLICATE_POLICY is set to BLOCK mode, or "
        "either current or new value is NaN and DUPLICATE_POLICY is MAX/MIN/SUM");
  if (added > Added::replaced) return false;
  if (series.links() == nullptr) return true;
  added == Added::appended ? compaction.after_append(sample, last_time)
                           : compaction.after_late_sample(sample.time, replaced);
  return true;
}

// The words from `at` on are a key, a timestamp and a value.
void log_addition(Call& call, std::size_t at, Timestamp time, DuplicatePolicy policy,
                  Compaction& compaction) {
  if (!call.effects().wanted()) return;
  compaction.log_with({{"TS.ADD", call.arg(at), std::to_string(time), call.arg(at + 2),
                        "ON_DUPLICATE", name_of(policy)}});
}

Result<> add(Call& call) {
  TRY(const Sample sample, parse_sample(call, 2));
  const Database::Place place = call.db.place(call.key());
  if (place && place.entry()->type() != SeriesBody::kType)
    return refuse("the key is not a TSDB key");
  Series* series = place ? &writable(call.db, place) : nullptr;
  std::optional<DuplicatePolicy> wanted;
  if (call.size() > 4 || !place) [[unlikely]] {
    const OptionWords words(call, 4);
    TRY(wanted, words.on_duplicate());
    if (!place) {
      TRY(Series made, words.make_series(defaults_of(call)));
      TRY(series, create_with_policy(call, std::move(made)));
    }
  }
  const DuplicatePolicy policy = wanted.value_or(policy_of(call, *series));
  Compaction compaction(call, *series);
  Timestamp reported = 0;
  TRY(const bool has_changed, store_sample(*series, sample, policy, compaction, reported));
  call.reply.integer(reported);
  if (!has_changed) return call.db.notify(call.key(), EventKind::module, "ts.add"), Result<>();
  call.db.changed(call.key(), EventKind::module, "ts.add");
  if (!place || call.size() > 4 || call.arg(2) == "*" || compaction.has_effects() ||
      series->options.on_duplicate == DuplicatePolicy::unset)
    log_addition(call, 1, sample.time, policy, compaction);
  return {};
}

// Logs the samples of a TS.MADD that have been stored. Most commands can be logged as they are.
class ManyLog {
 public:
  explicit ManyLog(Call& call) : call_(call) {}

  // Logs the samples before this position, and passes over the one there.
  void leave_out(std::size_t at) {
    log_until(at);
    call_.effects().nothing();
    next_ = at + 3;
  }
  void end() {
    if (next_ != 1) log_until(call_.size());
  }

 private:
  void log_until(std::size_t end) {
    if (next_ == end || !call_.effects().wanted()) return;
    std::vector<Bytes> words{"TS.MADD"};
    words.append_range(call_.words.first(end).subspan(next_));
    call_.effects().instead(words);
  }

  Call& call_;
  std::size_t next_ = 1;
};

// An active site takes the first argument of a logged command for its only key.
Result<Timestamp> add_one_of_many(Call& call, std::size_t at, ManyLog& log) {
  TRY(const Sample sample, parse_sample(call, at + 1));
  const store::Key& key = call.key(at / 3);
  const Database::Place place = call.db.place(key);
  if (!place || place.entry()->type() != SeriesBody::kType)
    return refuse("the key is not a TSDB key");
  Series& series = writable(call.db, place);
  const DuplicatePolicy policy = policy_of(call, series);
  Compaction compaction(call, series);
  Timestamp reported = 0;
  TRY(const bool has_changed, store_sample(series, sample, policy, compaction, reported));
  if (!has_changed) return log.leave_out(at), reported;
  call.db.changed(key, EventKind::module, "ts.add");
  if (call.arg(at + 1) == "*" || compaction.has_effects() || call.db.context().site != nullptr ||
      series.options.on_duplicate == DuplicatePolicy::unset) {
    log.leave_out(at);
    log_addition(call, at, sample.time, policy, compaction);
  }
  return reported;
}

Result<> add_many(Call& call) {
  if (call.size() % 3 != 1) return wrong_word_count(call.spec.name);
  call.reply.array(call.size() / 3);
  ManyLog log(call);
  for (std::size_t at = 1; at < call.size(); at += 3) {
    const Result<Timestamp> time = add_one_of_many(call, at, log);
    if (!time) log.leave_out(at);
    time ? call.reply.integer(*time) : call.reply.error(time.error());
  }
  log.end();
  return {};
}

Result<Timestamp> time_of_increment(const Call& call, const OptionWords& words) {
  const std::optional<time_series::Words> rest = words.after("TIMESTAMP");
  if (rest && rest->empty()) return wrong_word_count(call.spec.name);
  if (!rest || rest->front() == "*") return call.now();
  const std::optional<Timestamp> time = time_series::parse_timestamp(rest->front());
  if (!time) return refuse("invalid timestamp");
  return *time;
}

Result<> increment(Call& call) {
  const Database::Place place = call.db.place(call.key());
  if (place && place.entry()->type() != SeriesBody::kType) return wrong_type();
  const std::optional<double> step = parse_double(call.arg(2));
  if (!step) return refuse("invalid increase/decrease value");
  const OptionWords words(call, 3);
  TRY(const Timestamp time, time_of_increment(call, words));
  Series* series = place ? &writable(call.db, place) : nullptr;
  if (!place) {
    TRY(Series made, words.make_series(defaults_of(call)));
    TRY(series, create_with_policy(call, std::move(made)));
  }
  const Sample last = series->samples().empty() ? Sample{0, 0} : series->samples().last();
  if (time < last.time)
    return fail(Errc::custom,
                "TSDB: timestamp must be equal to or higher than the maximum existing timestamp");
  if (std::isnan(last.value)) return refuse("cannot increment/decrement NaN value");
  const Sample sample{time,
                      call.spec.name == "ts.incrby" ? last.value + *step : last.value - *step};
  Compaction compaction(call, *series);
  Timestamp reported = 0;
  TRY(const bool has_changed,
      store_sample(*series, sample, DuplicatePolicy::last, compaction, reported));
  call.reply.integer(reported);
  if (!has_changed)
    return call.db.notify(call.key(), EventKind::generic, call.spec.name), Result<>();
  call.db.changed(call.key(), EventKind::generic, call.spec.name);
  if (!call.effects().wanted()) return {};
  compaction.log_with(
      {{upper(call.spec.name), call.arg(1), call.arg(2), "TIMESTAMP", std::to_string(time)}});
  return {};
}

// ---- Deleting samples, and receiving a series in pieces.

// The buckets at the edge of the deletion could not be computed again without expired samples.
bool reaches_expired_bucket(Call& call, const Series& series, Timestamp from) {
  return series.links() != nullptr &&
         std::ranges::any_of(series.links()->rules, [&](const time_series::Rule& rule) {
           return rule.bucket_of(from).start < series.horizon() &&
                  find_destination(call.db, series, rule);
         });
}

Result<> delete_samples(Call& call) {
  TRY(const time_series::TimeRange range, time_series::parse_time_range(call.arg(2), call.arg(3)));
  TRY(const Database::Place place, find_to_change(call, call.key()));
  Series& series = writable(call.db, place);
  if (reaches_expired_bucket(call, series, range.from))
    return refuse(
        "When a series has compactions, deleting samples or compaction buckets beyond the series "
        "retention period is not possible");
  const Timestamp last_time = series.samples().empty() ? 0 : series.samples().last().time;
  const std::size_t erased = series.erase(range.from, range.to);
  call.reply.integer(static_cast<std::int64_t>(erased));
  Compaction compaction(call, series);
  // Samples that expired under an earlier, shorter retention live on only in their buckets.
  if (erased != 0) compaction.after_erase(range, last_time);
  call.db.changed(call.key(), EventKind::module, "ts.del");
  if (compaction.has_effects()) compaction.log_with(call.words);
  return {};
}

Result<> add_piece(Call& call) {
  if (call.is(2, "HEAD")) {
    TRY(Series series, time_series::series_from_piece(call.arg(3)));
    if (call.db.place(call.key())) return refuse("key already exists");
    (void)insert_series(call, call.key(), std::move(series));
  } else if (call.is(2, "CHUNK")) {
    TRY(const Database::Place place, find_to_change(call, call.key()));
    TRY_DO(append_piece(writable(call.db, place), call.arg(3)));
  } else {
    return fail(Errc::syntax);
  }
  call.db.changed_quietly(call.key());
  call.reply.ok();
  return {};
}

#define SERIES_OPTIONS                                                              \
  "[RETENTION retention:integer] [ENCODING <encoding: COMPRESSED | UNCOMPRESSED>] " \
  "[CHUNK_SIZE size:integer] [DUPLICATE_POLICY policy] "                            \
  "[<ignore: IGNORE max-time-diff:integer max-val-diff:double>] [LABELS <labels: label value>...]"

constexpr Flag kGrows = Flag::write | Flag::deny_oom;
constexpr std::string_view kOfAddition = "O(R) for R rules; a late sample reads its chunk.";

constexpr CommandSpec kWritingTable[] = {
    on_series({.name = "ts._piece",
               .summary = "Adds a piece of a large series that another server is sending.",
               .complexity = "O(N) in the size of the piece.",
               .arity = exactly(4),
               .flags = kGrows,
               .syntax = "key <part: HEAD | CHUNK> bytes",
               .run = add_piece}),
    on_series({.name = "ts.add",
               .summary = "Adds a sample to a series, and creates the series if it is missing.",
               .complexity = kOfAddition,
               .arity = at_least(4),
               .flags = kGrows,
               .members = {.first = 2, .step = 100},
               .syntax = "key timestamp value:double [ON_DUPLICATE on-duplicate] " SERIES_OPTIONS,
               .run = add}),
    on_series({.name = "ts.alter",
               .summary = "Changes the options or replaces the labels of a series.",
               .complexity = "O(L) in the number of labels.",
               .arity = at_least(2),
               .flags = kGrows,
               .syntax = "key [RETENTION retention:integer] [CHUNK_SIZE size:integer] "
                         "[DUPLICATE_POLICY policy] [<ignore: IGNORE max-time-diff:integer "
                         "max-val-diff:double>] [LABELS <labels: label value>...]",
               .run = alter_series}),
    on_series({.name = "ts.create",
               .summary = "Creates an empty time series.",
               .complexity = "O(L) in the number of labels.",
               .arity = at_least(2),
               .flags = kGrows | Flag::fast,
               .syntax = "key " SERIES_OPTIONS,
               .run = create_series}),
    on_series({.name = "ts.decrby",
               .summary = "Adds a sample whose value is that of the newest one minus a number.",
               .complexity = kOfAddition,
               .arity = at_least(3),
               .flags = kGrows,
               .syntax = "key subtrahend:double [TIMESTAMP timestamp] " SERIES_OPTIONS,
               .run = increment}),
    on_series({.name = "ts.del",
               .summary = "Deletes the samples of a range of time, and returns their number.",
               .complexity = "O(N) in the chunks of the range.",
               .arity = exactly(4),
               .flags = Flag::write,
               .syntax = "key from to",
               .run = delete_samples}),
    on_series({.name = "ts.incrby",
               .summary = "Adds a sample whose value is that of the newest one plus a number.",
               .complexity = kOfAddition,
               .arity = at_least(3),
               .flags = kGrows,
               .syntax = "key addend:double [TIMESTAMP timestamp] " SERIES_OPTIONS,
               .run = increment}),
    on_series({.name = "ts.madd",
               .summary = "Adds samples to existing series, and replies for each one.",
               .complexity = "That of TS.ADD for each sample.",
               .arity = at_least(4),
               .flags = kGrows,
               .keys = {keys_from(1, KeyFlag::rw | KeyFlag::access | KeyFlag::update, 3)},
               .syntax = "<sample: key timestamp value:double>...",
               .run = add_many}),
};
static_assert(valid(kWritingTable));

#undef SERIES_OPTIONS

}  // namespace

Family writing_commands() { return kWritingTable; }

}  // namespace banyan::series_commands
