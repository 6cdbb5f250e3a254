// The commands that read one series.
#include <algorithm>

#include "commands/time_series/compaction.h"
#include "commands/time_series/families.h"
#include "commands/time_series/links.h"
#include "data/time_series/queries/answer.h"

namespace banyan::series_commands {

using namespace commands;

namespace {

using time_series::RangeQuery;

Result<> get_last(Call& call) {
  if (call.size() > 3) return wrong_word_count(call.spec.name);
  TRY(const Series* series, read_series(call));
  if (call.size() == 3 && !call.is(2, "LATEST")) return refuse("wrong 3rd argument");
  std::optional<Sample> last = call.size() == 3 ? latest_sample(call.db, *series) : std::nullopt;
  if (!last && !series->samples().empty()) last = series->samples().last();
  last ? time_series::write_sample(call.reply, *last) : call.reply.array(0);
  return {};
}

// The rows are computed first. Only a long reply is then prepared in slices too.
class Range final : public LongCommand {
 public:
  Range(const Call& call, time_series::View view, RangeQuery query)
      : view_(std::move(view)),
        query_(std::move(query)),
        bytes_max_(std::clamp<std::size_t>(call.db.context().memory_limit / 4, 4 << 20, 1 << 30)),
        prepared_(output_, call.reply.protocol()) {}

  bool needs_keys() const override { return false; }

  bool step(UnixMs /*now*/) override {
    constexpr std::size_t kShortBytes = 64UZ << 10;
    std::int64_t work = time_series::kWorkOfSlice;
    if (!has_rows_) {
      has_rows_ = reading_.advance(rows_, work);
      if (!has_rows_) return is_too_large();
      unwritten_ = rows_;
      if (rows_.size() <= kShortBytes) return true;
    }
    time_series::write_rows(prepared_, unwritten_, query_.width(), work);
    return unwritten_.empty() || is_too_large();
  }

  Result<> write(resp::ReplyWriter& reply) override {
    if (is_too_large())
      return fail(Errc::custom,
                  "OOM the reply would be too large; ask for a shorter range, or use COUNT");
    reply.array(rows_.size() / time_series::bytes_of_row(query_.width()));
    time_series::pass_on(output_, reply);
    std::int64_t work = INT64_MAX;
    time_series::write_rows(reply, unwritten_, query_.width(), work);
    return {};
  }

  // The view may be the last holder of a series that has been deleted.
  std::shared_ptr<void> take_remains() override {
    return std::make_shared<std::pair<time_series::View, std::string>>(std::move(view_),
                                                                       std::move(rows_));
  }

 private:
  bool is_too_large() const { return rows_.size() + output_.size() > bytes_max_; }

  time_series::View view_;
  const RangeQuery query_;
  const std::size_t bytes_max_;
  time_series::Reading reading_{view_, query_};
  std::string rows_;
  bool has_rows_ = false;
  Bytes unwritten_;
  resp::Output output_;
  resp::ReplyWriter prepared_;
};

Result<> get_range(Call& call) {
  TRY(const Series* series, read_series(call));
  TRY(RangeQuery query,
      time_series::parse_range_query(call.words, call.spec.name == "ts.revrange"));
  time_series::View view = series->view();
  if (query.wants_latest) view.latest = latest_sample(call.db, *series);
  return call.run_in_slices(std::make_shared<Range>(call, std::move(view), std::move(query)));
}

// ---- TS.INFO.

// Returns the number of samples that have not expired, and the time of the first.
std::pair<std::size_t, Timestamp> live_samples(const Series& series) {
  const time_series::Samples& samples = series.samples();
  if (samples.empty()) return {0, 0};
  std::size_t count = samples.size();
  const std::size_t first = samples.find_chunk(series.horizon());
  for (std::size_t i = 0; i <= first; ++i) count -= samples.chunk(i).count;
  time_series::Cursor cursor(samples, {.from = series.horizon()});
  const std::span<const Sample> live = cursor.next();
  return {count + live.size(), live.front().time};
}

void write_rules(Call& call, const Series& series) {
  std::vector<const time_series::Rule*> rules;
  if (series.links() != nullptr)
    for (const time_series::Rule& rule : series.links()->rules)
      if (find_destination(call.db, series, rule)) rules.push_back(&rule);
  const bool is_map = call.reply.protocol() == resp::Protocol::resp3;
  is_map ? call.reply.map(rules.size()) : call.reply.array(rules.size());
  for (const time_series::Rule* const rule : rules) {
    if (!is_map) call.reply.array(4);
    call.reply.bulk(rule->destination);
    if (is_map) call.reply.array(3);
    call.reply.integer(rule->duration);
    call.reply.simple(upper(name_of(rule->gathered.aggregator)));
    call.reply.integer(rule->alignment);
  }
}

template <class Number>
void write_figure(resp::ReplyWriter& reply, Bytes name, Number number) {
  reply.simple(name);
  reply.integer(static_cast<std::int64_t>(number));
}

// As in Redis, a series without samples shows one empty chunk.
void write_chunks(resp::ReplyWriter& reply, const Series& series) {
  const time_series::Samples& samples = series.samples();
  const std::size_t count = std::max(samples.chunk_count(), 1UZ);
  reply.array(count);
  for (std::size_t i = 0; i < count; ++i) {
    const time_series::Chunk* const chunk = samples.empty() ? nullptr : &samples.chunk(i);
    const std::uint32_t bytes = series.options.chunk_bytes;
    reply.map(5);
    write_figure(reply, "startTimestamp", chunk != nullptr ? chunk->first.time : -1);
    write_figure(reply, "endTimestamp", chunk != nullptr ? chunk->last().time : -1);
    write_figure(reply, "samples", chunk != nullptr ? chunk->count : 0);
    write_figure(reply, "size", bytes);
    reply.simple("bytesPerSample");
    reply.real(chunk != nullptr ? static_cast<float>(bytes) / static_cast<float>(chunk->count) : 0);
  }
}

Result<> get_info(Call& call) {
  if (call.size() > 3) return wrong_word_count(call.spec.name);
  TRY(const Series* series, read_series(call));
  const bool is_debug = call.size() == 3 && call.is(2, "DEBUG");
  const Options& options = series->options;
  const auto [count, first_time] = live_samples(*series);
  resp::ReplyWriter& reply = call.reply;
  reply.map(is_debug ? 16 : 14);
  write_figure(reply, "totalSamples", count);
  write_figure(reply, "memoryUsage", series->memory_bytes());
  write_figure(reply, "firstTimestamp", first_time);
  write_figure(reply, "lastTimestamp", count == 0 ? 0 : series->samples().last().time);
  write_figure(reply, "retentionTime", options.retention);
  write_figure(reply, "chunkCount", std::max(series->samples().chunk_count(), 1UZ));
  write_figure(reply, "chunkSize", options.chunk_bytes);
  reply.simple("chunkType");
  reply.simple(options.is_uncompressed ? "uncompressed" : "compressed");
  reply.simple("duplicatePolicy");
  options.on_duplicate == config::DuplicatePolicy::unset
      ? reply.null()
      : reply.simple(name_of(options.on_duplicate));
  reply.simple("labels");
  write_labels(reply, series->identity());
  reply.simple("sourceKey");
  find_source(call.db, *series) ? reply.bulk(*series->links()->source) : reply.null();
  reply.simple("rules");
  write_rules(call, *series);
  write_figure(reply, "ignoreMaxTimeDiff", options.ignored_interval);
  reply.simple("ignoreMaxValDiff");
  reply.real(options.ignored_difference);
  if (!is_debug) return {};
  reply.simple("keySelfName");
  reply.bulk(series->identity().name());
  reply.simple("Chunks");
  write_chunks(reply, *series);
  return {};
}

constexpr std::string_view kOfRange = "O(N) in the samples of the range.";
constexpr std::string_view kRangeSyntax = "key from to [option [option ...]]";

constexpr CommandSpec kReadingTable[] = {
    on_series({.name = "ts.get",
               .summary = "Returns the newest sample of a series.",
               .complexity = "O(1)",
               .arity = at_least(2),
               .flags = Flag::readonly | Flag::fast,
               .syntax = "key [LATEST]",
               .run = get_last}),
    on_series({.name = "ts.info",
               .summary = "Returns the options, labels, rules and size of a series.",
               .complexity = "O(1); O(N) in the chunks with DEBUG.",
               .arity = at_least(2),
               .flags = Flag::readonly | Flag::fast,
               .syntax = "key [DEBUG]",
               .run = get_info}),
    on_series({.name = "ts.range",
               .summary = "Returns the samples of a range of time, or their aggregates.",
               .complexity = kOfRange,
               .arity = at_least(4),
               .flags = Flag::readonly,
               .syntax = kRangeSyntax,
               .run = get_range}),
    on_series(
        {.name = "ts.revrange",
         .summary = "Returns the samples of a range of time, or their aggregates, newest first.",
         .complexity = kOfRange,
         .arity = at_least(4),
         .flags = Flag::readonly,
         .syntax = kRangeSyntax,
         .run = get_range}),
};
static_assert(valid(kReadingTable));

}  // namespace

Family reading_commands() { return kReadingTable; }

}  // namespace banyan::series_commands
