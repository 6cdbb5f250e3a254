// TDIGEST.*. The errors have the texts of RedisBloom, and there are no keyspace events, as there.
#include <fmt/core.h>

#include <cmath>

#include "commands/call.h"
#include "commands/t_digests/families.h"
#include "data/values/opaque_body.h"

namespace banyan::t_digests {

using namespace commands;

namespace {

using DigestBody = values::OpaqueBody<values::Type::t_digest>;

constexpr double kNotANumber = std::numeric_limits<double>::quiet_NaN();
constexpr double kInfinite = std::numeric_limits<double>::infinity();

std::unexpected<Error> refuse(Bytes why) { return fail(fmt::format("T-Digest: {}", why)); }

std::unexpected<Error> wrong_arity(const Call& call) {
  return fail(fmt::format("wrong number of arguments for '{}' command", call.spec.name));
}

Result<const TDigest*> existing_digest(Call& call, std::size_t key = 0) {
  TRY(const store::Entry* entry, call.db.find(call.key(key), DigestBody::kType));
  if (entry == nullptr) return refuse("key does not exist");
  return &DigestBody::of(entry->body());
}

Result<Database::Place> existing_place(Call& call) {
  TRY(const Database::Place place, call.db.place(call.key(), DigestBody::kType));
  if (!place) return refuse("key does not exist");
  return place;
}

// Parses all arguments after the key.
Result<std::vector<double>> number_args(const Call& call, Bytes what) {
  std::vector<double> numbers;
  numbers.reserve(call.size() - 2);
  for (const Bytes word : call.words.subspan(2)) {
    const std::optional<double> number = parse_double(word);
    if (!number) return refuse(fmt::format("error parsing {}", what));
    numbers.push_back(*number);
  }
  return numbers;
}

Result<std::uint32_t> compression_arg(const Call& call, std::size_t i, Bytes if_too_high) {
  const std::optional<std::int64_t> compression = parse_int(call.arg(i));
  if (!compression) return refuse("error parsing compression parameter");
  if (*compression <= 0) return refuse("compression parameter needs to be a positive integer");
  if (*compression > kCompressionMax) return refuse(if_too_high);
  return static_cast<std::uint32_t>(*compression);
}

void reply_count(Call& call, std::uint64_t count) {
  call.reply.integer(static_cast<std::int64_t>(std::min<std::uint64_t>(count, INT64_MAX)));
}

// --- Writing.

// An existing key keeps its expiry.
Result<> store_digest(Call& call, const Database::Place& place, TDigest digest) {
  store::Entry* const entry =
      place ? call.db.writable(place)
            : store::Entry::make_collection(call.key().text, DigestBody::kType);
  DigestBody::of(entry->body()).replace_by(std::move(digest));
  if (!place) call.db.insert(call.key(), entry);
  call.db.changed_quietly(call.key());
  call.reply.ok();
  return {};
}

Result<> create_digest(Call& call) {
  if (call.size() != 2 && call.size() != 4) return wrong_arity(call);
  TRY(const Database::Place place, call.db.place(call.key(), DigestBody::kType));
  if (place) return refuse("key already exists");
  TDigest::Figures figures;
  if (call.size() == 4) {
    if (!call.is(2, "COMPRESSION")) return refuse("wrong keyword");
    TRY(figures.compression, compression_arg(call, 3, "allocation failed"));
  }
  return store_digest(call, place, TDigest(figures));
}

Result<> reset_digest(Call& call) {
  TRY(const Database::Place place, existing_place(call));
  const std::uint32_t compression = DigestBody::of(place.entry()->body()).figures().compression;
  return store_digest(call, place, TDigest({.compression = compression}));
}

Result<> add_observations(Call& call) {
  TRY(const Database::Place place, existing_place(call));
  TRY(const std::vector<double> numbers, number_args(call, "val parameter"));
  if (!std::ranges::all_of(numbers, [](double each) { return std::isfinite(each); }))
    return refuse("val parameter needs to be a finite number");
  if (!DigestBody::of(place.entry()->body()).has_room_for(numbers.size()))
    return refuse("overflow detected");
  TDigest& digest = DigestBody::of(call.db.writable(place)->body());
  for (const double number : numbers) digest.add(number);
  call.db.changed_quietly(call.key());
  call.reply.ok();
  return {};
}

struct MergeRequest {
  std::size_t sources = 0;
  std::optional<std::uint32_t> compression = {};
  bool overrides = false;
};

// RedisBloom passes over unknown words that stand beside a known one, so its log may have some.
Result<MergeRequest> parse_merge(const Call& call) {
  const std::optional<std::int64_t> count = parse_int(call.arg(2));
  if (!count) return refuse("error parsing numkeys");
  if (*count <= 0) return refuse("numkeys needs to be a positive integer");
  MergeRequest request{static_cast<std::size_t>(*count)};
  if (request.sources > call.size() - 3) return wrong_arity(call);
  for (std::size_t i = 3 + request.sources; i < call.size(); ++i) {
    if (call.is(i, "OVERRIDE")) {
      request.overrides = true;
    } else if (call.is(i, "COMPRESSION") && !request.compression) {
      if (++i == call.size()) return wrong_arity(call);
      TRY(request.compression, compression_arg(call, i, "allocation of destination digest failed"));
    } else if (!call.is_replayed()) {
      return refuse("wrong keyword");
    }
  }
  return request;
}

Result<> merge_digests(Call& call) {
  TRY(const Database::Place place, call.db.place(call.key(), DigestBody::kType));
  TRY(const MergeRequest request, parse_merge(call));
  std::vector<const TDigest*> sources;
  const bool keeps_own = place && !request.overrides;
  if (keeps_own) sources.push_back(&DigestBody::of(place.entry()->body()));
  std::uint32_t highest = 1;
  for (std::size_t i = 1; i <= request.sources; ++i) {
    TRY(sources.emplace_back(), existing_digest(call, i));
    highest = std::max(highest, sources.back()->figures().compression);
  }
  const std::uint32_t usual = keeps_own ? sources[0]->figures().compression : highest;
  std::optional<TDigest> merged = TDigest::merged(request.compression.value_or(usual), sources);
  if (!merged) return refuse("overflow detected");
  // Looking for the sources may have changed the table, so the place is found again.
  return store_digest(call, call.db.place(call.key()), *std::move(merged));
}

// --- Reading.

template <double TDigest::Figures::* kExtreme>
Result<> get_extreme(Call& call) {
  TRY(const TDigest* digest, existing_digest(call));
  call.reply.real(digest->observations() > 0 ? digest->figures().*kExtreme : kNotANumber);
  return {};
}

// An empty digest answers each question with NaN.
template <class Estimate>
Result<> reply_estimates(Call& call, const TDigest& digest, std::span<const double> questions,
                         const Estimate& estimate) {
  call.reply.array(questions.size());
  for (const double each : questions)
    call.reply.real(digest.observations() > 0 ? estimate(digest.distribution(), each)
                                              : kNotANumber);
  return {};
}

bool is_fraction(double number) { return number >= 0 && number <= 1; }

Result<> get_quantiles(Call& call) {
  TRY(const TDigest* digest, existing_digest(call));
  TRY(const std::vector<double> quantiles, number_args(call, "quantile"));
  if (!std::ranges::all_of(quantiles, is_fraction)) return refuse("quantile should be in [0,1]");
  return reply_estimates(call, *digest, quantiles, [](const Distribution& all, double quantile) {
    return all.value_at(quantile * all.total());
  });
}

Result<> get_fractions(Call& call) {
  TRY(const TDigest* digest, existing_digest(call));
  TRY(const std::vector<double> numbers, number_args(call, "cdf"));
  return reply_estimates(call, *digest, numbers, [](const Distribution& all, double number) {
    return all.position_of(number) / all.total();
  });
}

template <bool kIsReversed>
Result<> get_by_ranks(Call& call) {
  TRY(const TDigest* digest, existing_digest(call));
  std::vector<double> ranks;
  for (const Bytes word : call.words.subspan(2)) {
    const std::optional<std::int64_t> rank = parse_int(word);
    if (!rank) return refuse("error parsing rank");
    if (*rank < 0) return refuse("rank needs to be non negative");
    ranks.push_back(static_cast<double>(*rank));
  }
  return reply_estimates(call, *digest, ranks, [](const Distribution& all, double rank) {
    if (rank >= all.total()) return kIsReversed ? -kInfinite : kInfinite;
    return all.value_at(kIsReversed ? all.total() - rank - 1 : rank);
  });
}

// In both directions, a position halfway between two ranks gets the lower one.
template <bool kIsReversed>
Result<> get_ranks(Call& call) {
  TRY(const TDigest* digest, existing_digest(call));
  TRY(const std::vector<double> numbers, number_args(call, "value"));
  call.reply.array(numbers.size());
  for (const double number : numbers) {
    if (digest->observations() == 0) {
      call.reply.integer(-2);
    } else if (kIsReversed ? number > digest->figures().max : number < digest->figures().min) {
      call.reply.integer(-1);
    } else {
      const Distribution& all = digest->distribution();
      const double position = all.position_of(number);
      const double rank = std::ceil((kIsReversed ? all.total() - position : position) - 0.5);
      reply_count(call, static_cast<std::uint64_t>(std::max(0.0, rank)));
    }
  }
  return {};
}

Result<> get_trimmed_mean(Call& call) {
  TRY(const TDigest* digest, existing_digest(call));
  const std::optional<double> low = parse_double(call.arg(2)), high = parse_double(call.arg(3));
  if (!low) return refuse("error parsing low_cut_percentile");
  if (!high) return refuse("error parsing high_cut_percentile");
  if (!is_fraction(*low) || !is_fraction(*high))
    return refuse("low_cut_percentile and high_cut_percentile should be in [0,1]");
  if (*low >= *high) return refuse("low_cut_percentile should be lower than high_cut_percentile");
  call.reply.real(digest->observations() > 0 ? digest->distribution().trimmed_mean(*low, *high)
                                             : kNotANumber);
  return {};
}

// All figures follow from the saved form, so that a replica reports the same ones.
Result<> describe_digest(Call& call) {
  TRY(const TDigest* digest, existing_digest(call));
  const std::size_t singles = digest->single_count();
  const std::pair<Bytes, std::uint64_t> fields[] = {
      {"Compression", digest->figures().compression},
      {"Capacity", capacity_for(digest->figures().compression)},
      {"Merged nodes", digest->node_count() - singles},
      {"Unmerged nodes", singles},
      {"Merged weight", digest->observations() - singles},
      {"Unmerged weight", singles},
      {"Observations", digest->observations()},
      {"Total compressions", digest->figures().compressions},
      {"Memory usage", digest->node_count() * sizeof(Node)}};
  call.reply.map(std::size(fields));
  for (const auto& [name, count] : fields) {
    call.reply.simple(name);
    reply_count(call, count);
  }
  return {};
}

constexpr KeyFlag kDigestRead = KeyFlag::ro | KeyFlag::access;
constexpr KeyFlag kDigestUpdate = KeyFlag::rw | KeyFlag::access | KeyFlag::update;
constexpr KeySpec kSourceKeys = {.flags = kDigestRead,
                                 .begin = KeySpec::Begin::index,
                                 .index = 2,
                                 .find = KeySpec::Find::count,
                                 .first_at = 1};
constexpr Flag kQuery = Flag::readonly | Flag::fast, kChange = Flag::write | Flag::deny_oom;
constexpr Bytes kQueryCost =
    "O(N*log(C)) for N arguments and the compression C. The first query after a change also sorts "
    "the new observations.";

constexpr CommandSpec digest_command(CommandSpec spec) {
  spec.group = Group::t_digest;
  spec.keys[0] = key_at(1, has(spec.flags, Flag::write) ? kDigestUpdate : kDigestRead);
  return spec;
}

constexpr CommandSpec kTable[] = {
    digest_command({.name = "tdigest.add",
                    .summary = "Adds observations to a t-digest.",
                    .complexity = "O(N*log(C)) on average, for N values and the compression C.",
                    .since = "2.4.0",
                    .arity = at_least(3),
                    .flags = kChange,
                    .syntax = "key value:double ...",
                    .run = add_observations}),
    digest_command({.name = "tdigest.byrank",
                    .summary = "Estimates the values with given ranks. The smallest has rank 0.",
                    .complexity = kQueryCost,
                    .since = "2.4.0",
                    .arity = at_least(3),
                    .flags = kQuery,
                    .syntax = "key rank:integer ...",
                    .run = get_by_ranks<false>}),
    digest_command({.name = "tdigest.byrevrank",
                    .summary = "Estimates the values with given ranks. The largest has rank 0.",
                    .complexity = kQueryCost,
                    .since = "2.4.0",
                    .arity = at_least(3),
                    .flags = kQuery,
                    .syntax = "key rank:integer ...",
                    .run = get_by_ranks<true>}),
    digest_command({.name = "tdigest.cdf",
                    .summary = "Estimates the fraction of the observations below each value.",
                    .complexity = kQueryCost,
                    .since = "2.4.0",
                    .arity = at_least(3),
                    .flags = kQuery,
                    .syntax = "key value:double ...",
                    .run = get_fractions}),
    digest_command({.name = "tdigest.create",
                    .summary = "Creates an empty t-digest. A higher compression is more accurate.",
                    .complexity = "O(1)",
                    .since = "2.4.0",
                    .arity = at_least(2),
                    .flags = kChange | Flag::fast,
                    .syntax = "key [COMPRESSION compression:integer]",
                    .run = create_digest}),
    digest_command({.name = "tdigest.info",
                    .summary = "Returns the compression and the counters of a t-digest.",
                    .complexity = "O(C) for the compression C.",
                    .since = "2.4.0",
                    .arity = exactly(2),
                    .flags = kQuery,
                    .syntax = "key",
                    .run = describe_digest}),
    digest_command({.name = "tdigest.max",
                    .summary = "Returns the largest observation of a t-digest.",
                    .complexity = "O(1)",
                    .since = "2.4.0",
                    .arity = exactly(2),
                    .flags = kQuery,
                    .syntax = "key",
                    .run = get_extreme<&TDigest::Figures::max>}),
    digest_command({.name = "tdigest.merge",
                    .summary = "Adds the observations of several t-digests to another one.",
                    .complexity = "O(K*C) for K digests with the compression C.",
                    .since = "2.4.0",
                    .arity = at_least(4),
                    .flags = kChange,
                    .keys = {KeySpec{}, kSourceKeys},
                    .syntax = "destination:key numkeys source:key ... "
                              "[COMPRESSION compression:integer] [OVERRIDE]",
                    .run = merge_digests}),
    digest_command({.name = "tdigest.min",
                    .summary = "Returns the smallest observation of a t-digest.",
                    .complexity = "O(1)",
                    .since = "2.4.0",
                    .arity = exactly(2),
                    .flags = kQuery,
                    .syntax = "key",
                    .run = get_extreme<&TDigest::Figures::min>}),
    digest_command({.name = "tdigest.quantile",
                    .summary = "Estimates the values below which given fractions of the "
                               "observations lie.",
                    .complexity = kQueryCost,
                    .since = "2.4.0",
                    .arity = at_least(3),
                    .flags = kQuery,
                    .syntax = "key quantile:double ...",
                    .run = get_quantiles}),
    digest_command({.name = "tdigest.rank",
                    .summary = "Estimates the number of observations below each value.",
                    .complexity = kQueryCost,
                    .since = "2.4.0",
                    .arity = at_least(3),
                    .flags = kQuery,
                    .syntax = "key value:double ...",
                    .run = get_ranks<false>}),
    digest_command({.name = "tdigest.reset",
                    .summary = "Removes all observations from a t-digest.",
                    .complexity = "O(1)",
                    .since = "2.4.0",
                    .arity = exactly(2),
                    .flags = kChange | Flag::fast,
                    .syntax = "key",
                    .run = reset_digest}),
    digest_command({.name = "tdigest.revrank",
                    .summary = "Estimates the number of observations above each value.",
                    .complexity = kQueryCost,
                    .since = "2.4.0",
                    .arity = at_least(3),
                    .flags = kQuery,
                    .syntax = "key value:double ...",
                    .run = get_ranks<true>}),
    digest_command({.name = "tdigest.trimmed_mean",
                    .summary = "Estimates the mean of the observations between two quantiles.",
                    .complexity = "O(C) for the compression C.",
                    .since = "2.4.0",
                    .arity = exactly(4),
                    .flags = Flag::readonly,
                    .syntax = "key low:double high:double",
                    .run = get_trimmed_mean}),
};
static_assert(valid(kTable));

}  // namespace

Family t_digest_commands() { return kTable; }

}  // namespace banyan::t_digests
