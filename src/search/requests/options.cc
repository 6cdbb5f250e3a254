#include "search/requests/options.h"

#include <fmt/core.h>

namespace banyan::search {
namespace {

Result<> parse_parameters(QueryOptions& options, Arguments& arguments) {
  TRY(const std::span<const Bytes> words, arguments.list());
  if (words.size() % 2 != 0) return fail("PARAMS needs pairs of a name and a value");
  for (std::size_t i = 0; i < words.size(); i += 2)
    if (!options.parameters.emplace(words[i], words[i + 1]).second)
      return fail_as_redis(fmt::format("Duplicate parameter `{}`", words[i].substr(0, 128)));
  return {};
}

constexpr Option<QueryOptions> kQueryOptions[] = {
    {"DIALECT", "number",
     "The syntax of the query, from 1 to 4. The default is `search-default-dialect`.",
     set_integer<&QueryOptions::dialect, 1, 4>},
    {"PARAMS", "count name value ...", "The values for which `$name` stands in the query.",
     parse_parameters},
    {"VERBATIM", "",
     "Words stand only for themselves, and not for their stems, synonyms and sounds.",
     set_flag<&QueryOptions::is_verbatim>},
    {"EXPANDER", "DEFAULT | SBSTEM | SYNONYM | PHONETIC",
     "Words stand only for their stems, their synonyms or their sounds.",
     [](QueryOptions& to, Arguments& words) -> Result<> {
       to.expander = words.take("SBSTEM")     ? Expander::stems
                     : words.take("SYNONYM")  ? Expander::synonyms
                     : words.take("PHONETIC") ? std::optional(Expander::sounds)
                                              : std::nullopt;
       return to.expander || words.take("DEFAULT")
                  ? Result<>()
                  : fail("EXPANDER needs DEFAULT, SBSTEM, SYNONYM or PHONETIC");
     }},
    {"NOSTOPWORDS", "", "Stop words stay in the query.", set_flag<&QueryOptions::keeps_stop_words>},
    {"SLOP", "count", "At most so many other words may stand between those of the query.",
     [](QueryOptions& to, Arguments& words) -> Result<> {
       TRY(const std::int64_t slop, words.integer(-1, INT32_MAX));
       if (slop >= 0) to.slop = static_cast<std::uint32_t>(slop);
       return {};
     }},
    {"INORDER", "", "The words must stand in the order of the query.",
     set_flag<&QueryOptions::is_in_order>},
    {"LANGUAGE", "language", "The language of the query. The default is that of the index.",
     [](QueryOptions& to, Arguments& words) -> Result<> {
       TRY(const Bytes name, words.text());
       TRY(to.language, parse_language(name));
       return {};
     }}};

constexpr Option<Request> kSharedOptions[] = {
    {"TIMEOUT", "milliseconds", "Replaces `search-timeout`. With 0 there is no limit.",
     [](Request& to, Arguments& words) -> Result<> {
       TRY(const std::int64_t milliseconds, words.integer(0, INT32_MAX));
       return to.timeout.emplace(milliseconds), Result<>();
     }},
    {"SCORER", "name", "One of the [scorers](#scorers). The default is `search-default-scorer`.",
     parse_scorer},
    {"BM25STD_TANH_FACTOR", "number", "Replaces `search-bm25std-tanh-factor`.",
     set_integer<&Request::tanh_factor, 1, 10000>},
    {"PAYLOAD", "text", "What the scorer HAMMING compares with.", set_text<&Request::payload>},
    {"FORMAT", "STRING", "No effect. The format EXPAND is refused.",
     [](Request&, Arguments& words) {
       return words.take("STRING") ? Result<>() : unsupported("a FORMAT other than STRING");
     }},
    {"WITHCOUNT", "", "No effect, because the total is always exact."},
    {"WITHOUTCOUNT", "", "No effect."}};

// In the order of the enumerators.
constexpr Described kScorers[] = {
    {"BM25STD", "", "Okapi BM25 with k1 = 1.2 and b = 0.75, times the score of the document."},
    {"BM25STD.NORM", "", "BM25STD, divided by the highest such score on the same shard."},
    {"BM25STD.TANH", "",
     "The hyperbolic tangent of BM25STD divided by the factor, which is 4 by default."},
    {"BM25", "", "An older form of BM25, divided by the distance between the words."},
    {"TFIDF", "",
     "The frequency of each word times its rarity, divided by the highest frequency in the "
     "document and by the distance between the words."},
    {"TFIDF.DOCNORM", "",
     "The same, but divided by the length of the document instead of the highest frequency."},
    {"DISMAX", "",
     "The sum of the frequencies of words that must all match, and the highest frequency among "
     "alternatives."},
    {"DOCSCORE", "", "The score of the document alone."},
    {"HAMMING", "",
     "1 / (1 + d), where d is the number of bits in which the document's payload differs from "
     "PAYLOAD."}};

}  // namespace

Result<> parse_shared_option(Request& request, Arguments& arguments) {
  TRY(const bool is_of_query, parse_option(kQueryOptions, request.options, arguments));
  return is_of_query ? Result<>() : require_option(kSharedOptions, request, arguments);
}

std::vector<Described> describe_shared_options() {
  std::vector<Described> all = describe(kQueryOptions);
  std::ranges::copy(describe(kSharedOptions), std::back_inserter(all));
  return all;
}

std::vector<Described> describe_scorers() { return describe(kScorers); }
Bytes name_of(Scorer scorer) { return kScorers[std::to_underlying(scorer)].name; }

std::optional<Scorer> find_scorer(Bytes name) {
  for (const Described& each : kScorers)
    if (equals_ignoring_case(each.name, name)) return static_cast<Scorer>(&each - kScorers);
  return std::nullopt;
}

Result<> parse_scorer(Request& request, Arguments& arguments) {
  TRY(const Bytes name, arguments.text());
  if (!find_scorer(name)) return unsupported(fmt::format("SCORER {}", name));
  request.scorer = *find_scorer(name);
  return {};
}

// A field that the schema names is never left out.
Load load_of_everything(const Definition* definition) {
  Load load{Load::Kind::everything};
  if (definition == nullptr || definition->is_json) return load;
  const auto has = [&](Bytes path) {
    return std::ranges::count(definition->fields, path, &Field::path) > 0;
  };
  if (!has(kPayloadField) || definition->payload_path() != kPayloadField)
    load.path = definition->payload_path();
  load.shows_all = has(kScoreField) || has(kLanguageField);
  return load;
}

Load load_of(Bytes name, const Definition* definition) {
  if (name == "__key") return {Load::Kind::key};
  const Field* const field = definition == nullptr ? nullptr : definition->find(name);
  if (field == nullptr) return {.path = std::string(name)};
  return {.path = field->path, .is_number = field->type == FieldType::numeric};
}

std::optional<Load> load_of_distance(Bytes name, const Request& request) {
  for (std::size_t i = 0; i < request.distances.size(); ++i)
    if (request.distances[i].name == name) return Load{.kind = Load::Kind::distance, .distance = i};
  return std::nullopt;
}

std::unexpected<Error> unknown_property(Bytes name) {
  return fail_as_redis(fmt::format("Property `{}` not loaded nor in schema", name.substr(0, 128)));
}

Result<std::vector<NamedPath>> parse_named_paths(Arguments& arguments) {
  TRY(const std::span<const Bytes> words, arguments.list());
  std::vector<NamedPath> paths;
  for (Arguments list(words); !list.is_at_end();) {
    TRY(const Bytes path, list.text());
    TRY(const Bytes name, list.take("AS") ? list.text() : path);
    paths.push_back({path, name});
  }
  if (paths.size() > kColumnsMax)
    return fail(fmt::format("a query may load at most {} fields", kColumnsMax));
  return paths;
}

}  // namespace banyan::search
