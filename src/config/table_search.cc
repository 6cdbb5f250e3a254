// The settings of the modules of Redis whose commands are built in: search and filters.
#include "base/number.h"
#include "config/table.h"

namespace banyan::config {
namespace {

template <auto Field>
using InSearch = Path<&Settings::search, Field>;
template <auto Field>
using InFilters = Path<&Settings::encodings, Field>;

// In the order of search::Scorer.
constexpr ChoiceName kScorerNames[] = {{"BM25STD", 0}, {"BM25STD.NORM", 1}, {"BM25STD.TANH", 2},
                                       {"BM25", 3},    {"TFIDF", 4},        {"TFIDF.DOCNORM", 5},
                                       {"DISMAX", 6},  {"DOCSCORE", 7},     {"HAMMING", 8}};
constexpr ChoiceName kReactionNames[] = {
    {"fail", 0}, {"return", 1}, {"return-strict", 2}, {"ignore", 3}};

constexpr Special kErrorRate = {
    .assign = [](Settings& s, Words words, LoadState*) -> Result<> {
      const std::optional<double> rate = words.size() == 1 ? parse_double(words[0]) : std::nullopt;
      if (!rate || !(*rate > 0 && *rate < 1))
        return fail("argument must be a number between 0 and 1, exclusive");
      s.encodings.bloom_error_rate = *rate;
      return {};
    },
    .text = [](const Settings& s) { return format_double(s.encodings.bloom_error_rate); },
    .lines =
        [](const Settings& s, std::string_view name) {
          const double rate = s.encodings.bloom_error_rate;
          return std::vector<Line>{{std::string(name) + ' ' + format_double(rate),
                                    rate != Encodings().bloom_error_rate}};
        },
    .values = "a number between 0 and 1"};

consteval Setting of_redis_only(std::string_view name, Kind kind, std::string_view summary,
                                Flag flags = Flag::none) {
  return {.name = name, .kind = kind, .flags = flags, .effect = Effect::none, .summary = summary};
}

constexpr std::string_view kNoPartialResults =
    "No effect: such a query always returns an error, and never a part of its results.";
constexpr std::string_view kNoCollector =
    "No effect: the indexes free the room of deleted documents as they are written.";

constexpr Setting kSearchTable[] = {
    {.name = "search-default-dialect",
     .kind = integer<InSearch<&Search::dialect>>(1, 4),
     .summary = "The dialect of a [query](search.md) that names none."},
    {.name = "search-default-scorer",
     .kind = choice<InSearch<&Search::scorer>>(kScorerNames),
     .summary = "The [scorer](reference/search.md#scorers) of a query that names none."},
    {.name = "search-bm25std-tanh-factor",
     .kind = integer<InSearch<&Search::tanh_factor>>(1, 10'000),
     .summary = "The scorer BM25STD.TANH divides each score by this number first."},
    {.name = "search-min-prefix",
     .kind = integer<InSearch<&Search::prefix_min>>(1, kIntMax),
     .summary = "A prefix, suffix or infix with fewer characters than this matches nothing."},
    {.name = "search-max-search-results",
     .kind = integer<InSearch<&Search::results_max>>(-1, kInt64Max),
     .summary = "The largest offset and count of FT.SEARCH; -1 sets no limit."},
    {.name = "search-max-aggregate-results",
     .kind = integer<InSearch<&Search::aggregated_max>>(-1, kInt64Max),
     .summary = "The largest offset and count of FT.AGGREGATE; -1 sets no limit."},
    {.name = "search-max-aggregate-groups",
     .kind = integer<InSearch<&Search::groups_max>>(-1, kInt64Max),
     .summary = "A GROUPBY with more groups than this returns an error; -1 sets no limit."},
    {.name = "search-cursor-max-idle",
     .kind = integer<InSearch<&Search::cursor_idle_max>>(1, kMillisecondsMax),
     .summary = "A cursor of FT.AGGREGATE is closed after at most this many idle milliseconds."},
    of_redis_only("search-on-timeout", choice<InSearch<&Search::on_timeout>>(kReactionNames),
                  kNoPartialResults),
    of_redis_only("search-on-oom", choice<InSearch<&Search::on_lack_of_memory>>(kReactionNames),
                  kNoPartialResults),
    of_redis_only("search-max-prefix-expansions",
                  integer<InSearch<&Search::expansions_max>>(1, kInt64Max),
                  "No effect: a prefix matches all words that begin with it."),
    of_redis_only(
        "search-min-stem-len", integer<InSearch<&Search::stemmed_min>>(1, kInt64Max),
        "No effect: the option MINSTEMSIZE of FT.CREATE sets this length for each index."),
    of_redis_only("search-multi-text-slop",
                  integer<InSearch<&Search::slop_between_texts>>(0, kInt64Max),
                  "No effect: the texts of one JSON array are always 100 words apart."),
    of_redis_only("search-index-cursor-limit",
                  integer<InSearch<&Search::cursors_max>>(0, kInt64Max),
                  "No effect: a server has at most 1,024 cursors for all indexes together."),
    of_redis_only("search-workers", integer<InSearch<&Search::workers>>(0, kInt64Max),
                  "No effect: queries run on the workers that `threads` sets."),
    of_redis_only("search-enable-unstable-features",
                  boolean<InSearch<&Search::has_unstable_features>>(),
                  "No effect: all features are always available."),
    of_redis_only("search-fork-gc-run-interval",
                  integer<InSearch<&Search::collection_seconds>>(0, kInt64Max), kNoCollector,
                  Flag::hidden),
    of_redis_only("search-fork-gc-clean-threshold",
                  integer<InSearch<&Search::collection_min>>(0, kInt64Max), kNoCollector,
                  Flag::hidden),
    of_redis_only("search-_max-foreground-timeout-limit",
                  integer<InSearch<&Search::foreground_timeout>>(0, kInt64Max),
                  "No effect: a long query does not hold up other clients.", Flag::hidden),
    {.name = "bf-error-rate",
     .kind = kErrorRate,
     .summary = "The rate of false positives of a Bloom filter that is created without one."},
    {.name = "bf-initial-size",
     .kind = integer<InFilters<&Encodings::bloom_capacity>>(1, 1 << 30),
     .summary = "The capacity of a Bloom filter that is created without one."},
    {.name = "bf-expansion-factor",
     .kind = integer<InFilters<&Encodings::bloom_growth>>(0, 32768),
     .summary = "The EXPANSION of a Bloom filter that is created without one; 0 means NONSCALING."},
    {.name = "cf-initial-size",
     .kind = integer<InFilters<&Encodings::cuckoo_capacity>>(2, 1 << 30),
     .summary = "The capacity of a cuckoo filter that is created without one."},
    {.name = "cf-bucket-size",
     .kind = integer<InFilters<&Encodings::cuckoo_bucket_size>>(1, 255),
     .summary = "The BUCKETSIZE of a cuckoo filter that is created without one."},
    {.name = "cf-max-iterations",
     .kind = integer<InFilters<&Encodings::cuckoo_iterations>>(1, 65535),
     .summary = "The MAXITERATIONS of a cuckoo filter that is created without them."},
    {.name = "cf-expansion-factor",
     .kind = integer<InFilters<&Encodings::cuckoo_expansion>>(0, 32768),
     .summary = "The EXPANSION of a cuckoo filter that is created without one."},
    {.name = "cf-max-expansions",
     .kind = integer<InFilters<&Encodings::cuckoo_layers_max>>(1, 65536),
     .summary = "A cuckoo filter with this many layers refuses further items."},
};
static_assert(valid(kSearchTable));

}  // namespace

std::span<const Setting> search_settings() { return kSearchTable; }

}  // namespace banyan::config
