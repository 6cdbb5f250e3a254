// CMS.*: count-min sketches.
#include <cmath>
#include <vector>

#include "commands/filters/families.h"
#include "commands/filters/filter_access.h"

namespace banyan::filters {

using namespace commands;

namespace {

using sketches::CountMinSketch;
using values::SketchBody;

Result<const CountMinSketch*> existing_sketch(Call& call, const store::Key& key) {
  TRY(const CountMinSketch* sketch, find_filter<SketchBody>(call, key));
  if (sketch == nullptr) return fail_plainly("CMS: key does not exist");
  return sketch;
}

Result<CountMinSketch*> open_sketch(Call& call) {
  TRY(CountMinSketch * sketch, open_filter<SketchBody>(call));
  if (sketch == nullptr) return fail_plainly("CMS: key does not exist");
  return sketch;
}

// --- Creating.

Result<> create_sketch(Call& call, std::uint64_t width, std::uint64_t depth) {
  auto made = depth == 0 ? std::nullopt : CountMinSketch::make(width, depth);
  if (!made)
    return fail_plainly(
        "CMS: invalid init arguments: 1 to 1000 rows and up to 64 GiB are possible");
  TRY_DO(create_filter<SketchBody>(call, *std::move(made)));
  call.reply.ok();
  return {};
}

Result<> cms_initbydim(Call& call) {
  if (call.db.place(call.key())) return fail_plainly("CMS: key already exists");
  const auto width = parse_int(call.arg(2));
  if (!width || *width < 1) return fail_plainly("CMS: invalid width");
  const auto depth = parse_int(call.arg(3));
  if (!depth || *depth < 1) return fail_plainly("CMS: invalid depth");
  return create_sketch(call, static_cast<std::uint64_t>(*width),
                       static_cast<std::uint64_t>(*depth));
}

std::optional<double> share_arg(const Call& call, std::size_t i) {
  const auto share = parse_double(call.arg(i));
  return share && *share > 0 && *share < 1 ? share : std::nullopt;
}

Result<> cms_initbyprob(Call& call) {
  if (call.db.place(call.key())) return fail_plainly("CMS: key already exists");
  const auto error = share_arg(call, 2);
  if (!error) return fail_plainly("CMS: invalid overestimation value");
  const auto probability = share_arg(call, 3);
  if (!probability) return fail_plainly("CMS: invalid prob value");
  constexpr double kTooMany = 1e18;
  const double width = std::min(std::ceil(2 / *error), kTooMany);
  // In single precision, as RedisBloom: the last digit may decide on a row.
  const float rows = std::log10(static_cast<float>(*probability)) / std::log10(0.5F);
  const double depth = std::min(std::ceil(static_cast<double>(rows)), kTooMany);
  const auto whole_width = static_cast<std::uint64_t>(width);
  const auto whole_depth = static_cast<std::uint64_t>(depth);
  TRY_DO(create_sketch(call, whole_width, whole_depth));
  // Another machine might compute another size.
  call.effects().instead(
      {"CMS.INITBYDIM", call.key().text, std::to_string(whole_width), std::to_string(whole_depth)});
  return {};
}

// --- Counting.

Result<> cms_incrby(Call& call) {
  if (call.size() % 2 != 0) return wrong_arity(call);
  TRY(CountMinSketch * sketch, open_sketch(call));
  std::vector<std::uint64_t> times;
  for (std::size_t i = 3; i < call.size(); i += 2) {
    const auto number = parse_int(call.arg(i));
    if (!number) return fail_plainly("CMS: Cannot parse number");
    if (*number < 0) return fail_plainly("CMS: Number cannot be negative");
    times.push_back(static_cast<std::uint64_t>(*number));
  }
  call.reply.array(times.size());
  for (std::size_t i = 0; i < times.size(); ++i) {
    const std::uint32_t estimate = sketch->add(call.arg(2 + 2 * i), times[i]);
    estimate == CountMinSketch::kCounterMax ? call.reply.error("CMS: INCRBY overflow")
                                            : call.reply.integer(estimate);
    call.db.changed_quietly(call.key());
  }
  return {};
}

Result<> cms_query(Call& call) {
  TRY(const CountMinSketch* sketch, existing_sketch(call, call.key()));
  call.reply.array(call.size() - 2);
  for (const Bytes item : call.words.subspan(2)) call.reply.integer(sketch->estimate(item));
  return {};
}

Result<> cms_info(Call& call) {
  TRY(const CountMinSketch* sketch, existing_sketch(call, call.key()));
  call.reply.map(3);
  call.reply.simple("width");
  call.reply.integer(static_cast<std::int64_t>(sketch->width()));
  call.reply.simple("depth");
  call.reply.integer(static_cast<std::int64_t>(sketch->depth()));
  call.reply.simple("count");
  call.reply.integer(static_cast<std::int64_t>(sketch->count()));
  return {};
}

// --- CMS.MERGE destination numkeys source ... [WEIGHTS weight ...].

Result<std::vector<std::int64_t>> merge_weights(const Call& call) {
  const auto keys = parse_int(call.arg(2));
  if (!keys) return fail_plainly("CMS: invalid numkeys");
  if (*keys <= 0) return fail_plainly("CMS: Number of keys must be positive");
  const auto count = static_cast<std::uint64_t>(*keys);
  const std::size_t left = call.size() - 3;
  const bool has_weights = count < left && call.is(3 + count, "weights");
  if (!has_weights && left != count) return fail_plainly("CMS: wrong number of keys");
  if (has_weights && left != 2 * count + 1)
    return fail_plainly("CMS: wrong number of keys/weights");
  std::vector<std::int64_t> weights(count, 1);
  for (std::size_t i = 0; has_weights && i < count; ++i) {
    const auto weight = parse_int(call.arg(4 + count + i));
    if (!weight) return fail_plainly("CMS: invalid weight value");
    weights[i] = *weight;
  }
  return weights;
}

Result<> cms_merge(Call& call) {
  TRY(const std::vector<std::int64_t> weights, merge_weights(call));
  TRY(CountMinSketch * into, open_sketch(call));
  std::vector<CountMinSketch::Source> sources;
  for (std::size_t i = 0; i < weights.size(); ++i) {
    TRY(const CountMinSketch* source, existing_sketch(call, call.key(1 + i)));
    if (source->width() != into->width() || source->depth() != into->depth())
      return fail_plainly("CMS: width/depth is not equal");
    sources.push_back({source, weights[i]});
  }
  if (!into->merge(sources)) return fail_plainly("CMS: MERGE overflow");
  call.db.changed_quietly(call.key());
  call.reply.ok();
  return {};
}

constexpr KeySpec kMergedKeys = {.flags = kFilterRead,
                                 .begin = KeySpec::Begin::index,
                                 .index = 2,
                                 .find = KeySpec::Find::count,
                                 .first_at = 1};

constexpr CommandSpec kTable[] = {
    filter_command(
        {.name = "cms.incrby",
         .summary = "Adds the given increment to the count of each item in a count-min sketch.",
         .complexity = "O(D*N) for D rows and N items.",
         .since = "2.0.0",
         .arity = at_least(4),
         .flags = kGrowFilter,
         .keys = kChangesFilter,
         .syntax = "key <items: item increment:integer> ...",
         .run = cms_incrby}),
    filter_command(
        {.name = "cms.info",
         .summary = "Returns the dimensions of a count-min sketch and the total of all its counts.",
         .complexity = "O(1)",
         .since = "2.0.0",
         .arity = exactly(2),
         .flags = Flag::readonly,
         .keys = kReadsFilter,
         .syntax = "key",
         .run = cms_info}),
    filter_command({.name = "cms.initbydim",
                    .summary = "Creates a count-min sketch with a given number of counters per row "
                               "and number of rows.",
                    .complexity = "O(1)",
                    .since = "2.0.0",
                    .arity = exactly(4),
                    .flags = kGrowFilter,
                    .keys = kChangesFilter,
                    .syntax = "key width:integer depth:integer",
                    .run = cms_initbydim}),
    filter_command(
        {.name = "cms.initbyprob",
         .summary = "Creates a count-min sketch from the acceptable error, as a fraction of the "
                    "total count, and the probability of exceeding that error.",
         .complexity = "O(1)",
         .since = "2.0.0",
         .arity = exactly(4),
         .flags = kGrowFilter,
         .keys = kChangesFilter,
         .syntax = "key error:double probability:double",
         .run = cms_initbyprob}),
    filter_command({.name = "cms.merge",
                    .summary = "Replaces the counters of a sketch by the weighted sum of others.",
                    .complexity = "O(N*K) for K sketches of N counters.",
                    .since = "2.0.0",
                    .arity = at_least(4),
                    .flags = kGrowFilter,
                    .keys = {key_at(1, kFilterUpdate), kMergedKeys},
                    .syntax = "destination:key numkeys source:key ... "
                              "[WEIGHTS weight:integer ...]",
                    .run = cms_merge}),
    filter_command({.name = "cms.query",
                    .summary = "Estimates how often items were counted. An estimate can be too "
                               "high, but never too low.",
                    .complexity = "O(D*N) for D rows and N items.",
                    .since = "2.0.0",
                    .arity = at_least(3),
                    .flags = Flag::readonly,
                    .keys = kReadsFilter,
                    .syntax = "key item...",
                    .run = cms_query}),
};
static_assert(valid(kTable));

}  // namespace

Family sketch_commands() { return kTable; }

}  // namespace banyan::filters
