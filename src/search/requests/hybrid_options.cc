// The clauses of FT.HYBRID. Its errors have the texts of Redis 8.8.
#include <fmt/core.h>

#include <cmath>

#include "base/number.h"
#include "search/requests/steps.h"
#include "search/requests/vector_clauses.h"

namespace banyan::search {
namespace {

constexpr std::int64_t kWindowMax = 100'000;

struct HybridDraft {
  Steps steps;
  Request text, vector;
  Fusion fusion = {};
  bool is_unsorted = false;
};

std::unexpected<Error> bad_clause(Bytes text) { return fail_with_code("PARSE_ARGS", text); }

using Pairs = std::map<std::string, Bytes, std::less<>>;

// Reads a count, followed by so many words, which are names and their values.
Result<Pairs> parse_pairs(Arguments& words, Bytes clause, std::initializer_list<Bytes> names) {
  const std::optional<std::uint64_t> count = parse_unsigned(words.text().value_or(""));
  if (!count) return bad_clause("Invalid argument count: expected an unsigned integer");
  if (*count % 2 != 0)
    return bad_clause(fmt::format(
        "Invalid argument count: {} (must be a positive even number for key/value pairs)", *count));
  Pairs pairs;
  for (std::uint64_t i = 0; i < *count; i += 2) {
    if (words.is_at_end())
      return fail_with_code("SYNTAX",
                            fmt::format("Expected arguments {}, but {} were provided", *count, i));
    const std::optional<Bytes> name = words.take_any(names);
    if (!name)
      return fail_with_code(
          "ARG_UNRECOGNIZED",
          fmt::format("Unknown argument `{}` in {}", words.rest()[0].substr(0, 128), clause));
    if (words.is_at_end()) return bad_clause(fmt::format("Missing argument value for {}", *name));
    if (!pairs.emplace(*name, *words.text()).second)
      return bad_clause(fmt::format("Duplicate {} argument", *name));
    if (*name == "SHARD_K_RATIO") TRY_DO(check_shard_ratio(pairs[std::string(*name)]));
  }
  return pairs;
}

// Leaves the target as it is if the name is missing.
template <class Number>
Result<> read_number(const Pairs& pairs, Bytes name, double least, double most, Number& target) {
  const auto found = pairs.find(name);
  if (found == pairs.end()) return {};
  const double number = parse_double(found->second).value_or(NAN);
  if (!(number >= least && number <= most) ||
      (std::is_integral_v<Number> && number != std::trunc(number)))
    return fail_with_code(
        "SYNTAX", fmt::format("Invalid {} value: it must be from {:g} to {:g}", name, least, most));
  target = static_cast<Number>(number);
  return {};
}

Result<> parse_score_name(HybridDraft& draft, Arguments& words, std::size_t slot) {
  if (words.is_at_end()) return bad_clause("Missing argument value for YIELD_SCORE_AS");
  return draft.steps.name_slot(*words.text(), slot);
}

Result<> parse_text_clause(HybridDraft& draft, Arguments& words) {
  if (words.is_at_end()) return bad_clause("No query string provided for SEARCH");
  draft.text.queries.emplace_back(*words.text());
  while (!words.is_at_end() && !Arguments(words).take_any({"VSIM", "DIALECT"})) {
    const std::optional<Bytes> option = words.take_any({"SCORER", "YIELD_SCORE_AS"});
    if (!option)
      return fail_with_code("ARG_UNRECOGNIZED", fmt::format("Unknown argument `{}` in SEARCH",
                                                            words.rest()[0].substr(0, 128)));
    TRY_DO(*option == "SCORER" ? parse_scorer(draft.text, words)
                               : parse_score_name(draft, words, kTextScoreSlot));
  }
  return {};
}

Result<> parse_knn_clause(HybridDraft& draft, Arguments& words) {
  TRY(const Pairs pairs, parse_pairs(words, "KNN", {"K", "EF_RUNTIME", "SHARD_K_RATIO"}));
  TRY_DO(read_number(pairs, "K", 1, kAnyCount, draft.fusion.nearest));
  if (pairs.contains("EF_RUNTIME"))
    TRY_DO(read_number(pairs, "EF_RUNTIME", 1, kWidthMax,
                       draft.vector.nearest->extra_width.emplace()));
  return pairs.contains("K") ? Result<>() : bad_clause("Missing required argument K");
}

// Only the nearest documents within the radius can enter the window, so a KNN search finds them.
Result<> parse_range_clause(HybridDraft& draft, Arguments& words) {
  TRY(const Pairs pairs, parse_pairs(words, "RANGE", {"RADIUS", "EPSILON"}));
  double epsilon = 0;
  TRY_DO(read_number(pairs, "RADIUS", 0, INFINITY, draft.fusion.radius.emplace()));
  TRY_DO(read_number(pairs, "EPSILON", 1e-300, INFINITY, epsilon));
  if (epsilon != 0) draft.fusion.epsilon = pairs.find("EPSILON")->second;
  draft.fusion.nearest = SIZE_MAX;
  return pairs.contains("RADIUS") ? Result<>() : bad_clause("Missing required argument RADIUS");
}

Result<> parse_filter_clause(HybridDraft& draft, Arguments& words) {
  if (words.is_at_end()) return bad_clause("Missing argument count for FILTER");
  const std::optional<std::uint64_t> count = parse_unsigned(words.rest()[0]);
  if (!count) return draft.vector.queries[0] = *words.text(), Result<>();
  if (*count >= words.rest().size())
    return fail_with_code(
        "SYNTAX", fmt::format("Not enough arguments in FILTER, specified {} but provided only {}",
                              *count, words.rest().size() - 1));
  Arguments list(*words.list(), "FILTER");
  TRY(draft.vector.queries[0], list.text());
  Nearest& nearest = *draft.vector.nearest;
  bool has_batch_size = false;
  while (const std::optional<Bytes> option = list.take_any({"POLICY", "BATCH_SIZE"})) {
    if (draft.fusion.radius)
      return fail_with_code("HYBRID_ATTR_NON_HYBRID",
                            "hybrid query attributes were sent for a non-hybrid query (Error "
                            "parsing vector similarity parameters)");
    if (*option == "BATCH_SIZE") TRY_DO(list.integer(1, kWidthMax));
    has_batch_size |= *option == "BATCH_SIZE";
    if (*option != "POLICY") continue;
    nearest.avoids_graph = list.take("ADHOC");
    if (!nearest.avoids_graph && !list.take("BATCHES"))
      return bad_clause("POLICY: Invalid value for argument");
  }
  if (has_batch_size && nearest.avoids_graph)
    return fail_with_code("ADHOC_BATCH_SIZE_IRRELEVANT",
                          "'batch size' is irrelevant for the selected policy (Error parsing "
                          "vector similarity parameters)");
  return list.is_at_end() ? Result<>() : list.unknown();
}

Result<> parse_vector_clause(HybridDraft& draft, Arguments& words) {
  const Bytes field = words.text().value_or(""), parameter = words.text().value_or("");
  if (!field.starts_with('@'))
    return fail_with_code("SYNTAX", "Missing @ prefix for vector field name");
  if (!parameter.starts_with('$'))
    return fail_with_code("SYNTAX",
                          "Invalid vector argument, expected a parameter name starting with $");
  draft.vector.queries = {"*"};
  draft.vector.nearest.emplace();
  draft.vector.distances = {{"", std::string(field.substr(1)), std::string(parameter.substr(1))}};
  if (const std::optional<Bytes> way = words.take_any({"KNN", "RANGE"}))
    TRY_DO(*way == "KNN" ? parse_knn_clause(draft, words) : parse_range_clause(draft, words));
  if (words.take("FILTER")) TRY_DO(parse_filter_clause(draft, words));
  return words.take("YIELD_SCORE_AS") ? parse_score_name(draft, words, kVectorScoreSlot)
                                      : Result<>();
}

Result<> parse_combination(HybridDraft& draft, Arguments& words) {
  Fusion& fusion = draft.fusion;
  fusion.is_linear = words.take("LINEAR");
  if (!fusion.is_linear && !words.take("RRF"))
    return bad_clause("COMBINE: Invalid value for argument");
  TRY(const Pairs pairs,
      fusion.is_linear ? parse_pairs(words, "LINEAR", {"ALPHA", "BETA", "WINDOW", "YIELD_SCORE_AS"})
                       : parse_pairs(words, "RRF", {"CONSTANT", "WINDOW", "YIELD_SCORE_AS"}));
  TRY_DO(read_number(pairs, "WINDOW", 1, kWindowMax, fusion.window));
  TRY_DO(read_number(pairs, "CONSTANT", 0, 1e15, fusion.constant));
  TRY_DO(read_number(pairs, "ALPHA", -1e15, 1e15, fusion.text_weight));
  TRY_DO(read_number(pairs, "BETA", -1e15, 1e15, fusion.vector_weight));
  if (pairs.contains("ALPHA") != pairs.contains("BETA"))
    return fail_with_code(
        "SYNTAX", pairs.contains("ALPHA") ? "Missing value for BETA" : "Missing value for ALPHA");
  if (const auto name = pairs.find("YIELD_SCORE_AS"); name != pairs.end())
    return draft.steps.name_slot(name->second, kFusedScoreSlot);
  return words.take("YIELD_SCORE_AS") ? parse_score_name(draft, words, kFusedScoreSlot)
                                      : Result<>();
}

// The first two must begin the command, in this order.
constexpr Option<HybridDraft> kHybridClauses[] = {
    {"SEARCH", "query [SCORER name] [YIELD_SCORE_AS name]",
     "The search for words, in dialect 2 unless the default is higher.", parse_text_clause},
    {"VSIM",
     "@field $name [KNN count K number [EF_RUNTIME number] | RANGE count RADIUS distance] [FILTER "
     "query] [YIELD_SCORE_AS name]",
     "The search for the nearest vectors, by default ten. Its score is 1 / (1 + d) for the "
     "distance L2, and otherwise 1 - d / 2.",
     parse_vector_clause},
    {"COMBINE",
     "<RRF count [CONSTANT number] | LINEAR count [ALPHA number BETA number]> [WINDOW count] "
     "[YIELD_SCORE_AS name]",
     "The best 20 results of each search, or those within the WINDOW, are merged. RRF is the "
     "default, and adds 1 / (60 + rank) for each search. LINEAR adds 0.3 times the score of the "
     "text and 0.7 times that of the vector.",
     parse_combination},
    {"NOSORT", "", "All merged rows are returned, instead of the first ten.",
     set_flag<&HybridDraft::is_unsorted>},
    {"EXPLAINSCORE", "", "Adds the property `score`, with the calculation of the score.",
     [](HybridDraft& draft, Arguments&) {
       return draft.fusion.explains = true, draft.steps.name_slot("score", kFusedReasonSlot);
     }}};

Result<> parse_clauses(HybridDraft& draft, Request& request, Arguments& words) {
  (void)words.take("2");  // the number of searches
  if (!Arguments(words).take("SEARCH"))
    return fail_with_code("SYNTAX",
                          "Invalid subqueries count: expected an unsigned integer, or SEARCH");
  for (std::size_t count = 0; count < 2 || !words.is_at_end(); ++count) {
    if (words.take("DIALECT"))
      return bad_clause(
          "DIALECT is not supported in FT.HYBRID or any of its subqueries. Please check the "
          "documentation on search-default-dialect configuration.");
    if (words.is_at_end()) return fail_with_code("SYNTAX", "VSIM argument is required");
    if (const auto late =
            count >= 2 ? words.take_any({"SEARCH", "VSIM", "YIELD_SCORE_AS", "ADDSCORES", "SCORER"})
                       : std::nullopt)
      return bad_clause(fmt::format("{}: Unknown argument", *late));
    TRY(bool is_known, parse_option(kHybridClauses, draft, words));
    if (is_known) continue;
    TRY(is_known, draft.steps.parse_step(words));
    if (!is_known) TRY_DO(parse_shared_option(request, words));
  }
  return {};
}

Result<> check_combination(HybridDraft& draft, const Request& request) {
  const auto is_sorting = [](const Stage& stage) {
    return stage.kind == Stage::Kind::arrange && !stage.keys.empty();
  };
  if (draft.is_unsorted && std::ranges::any_of(request.stages, is_sorting))
    return bad_clause("NOSORT is not allowed with SORTBY");
  if (draft.steps.is_grouped() && (draft.fusion.explains || request.cursor_count != 0))
    return bad_clause(fmt::format("{} is not supported with GROUPBY",
                                  draft.fusion.explains ? "EXPLAINSCORE" : "WITHCURSOR"));
  const std::string& parameter = draft.vector.distances[0].parameter;
  if (request.options.parameters.contains(parameter)) return {};
  return fail_with_code("PARAM_NOT_FOUND",
                        fmt::format("Parameter not found `{}`", parameter.substr(0, 128)));
}

}  // namespace

std::vector<Described> describe_hybrid_clauses() { return describe(kHybridClauses); }

Result<> parse_hybrid(Request& request, Arguments& arguments, const Definition* definition) {
  request.options.dialect = std::max(request.options.dialect, 2U);
  HybridDraft draft{
      {request, definition}, {.defaults = request.defaults}, {.defaults = request.defaults}};
  request.loads = {{.kind = Load::Kind::key, .slot = kFusedKeySlot},
                   {.kind = Load::Kind::score, .slot = kTextScoreSlot},
                   {.kind = Load::Kind::nearness, .slot = kVectorScoreSlot}};
  request.stages = {{.kind = Stage::Kind::fuse, .sets_total = true}};
  draft.steps.begin_with_fused_rows();
  TRY_DO(parse_clauses(draft, request, arguments));
  TRY_DO(check_combination(draft, request));
  if (!draft.is_unsorted && request.cursor_count == 0) (void)draft.steps.arrangement();
  draft.steps.finish();

  Fusion& fusion = draft.fusion;
  draft.vector.nearest->count = fusion.nearest = std::min(fusion.nearest, fusion.window);
  draft.text.count = fusion.window;
  draft.text.with_scores = true;
  draft.text.tanh_factor = request.tanh_factor;
  draft.text.payload = request.payload;
  for (Request* const branch : {&draft.text, &draft.vector}) {
    branch->options = request.options;
    branch->options.clause = branch == &draft.text ? "SEARCH" : "VSIM FILTER";
    branch->profile = request.profile;
    if (branch->queries[0].contains("=>[")) return vectors_not_allowed(branch->options.clause);
  }
  const Field* const field =
      definition == nullptr ? nullptr : definition->find(draft.vector.distances[0].field);
  fusion.is_euclidean = field != nullptr && field->vector.graph.space.metric == vectors::Metric::l2;
  fusion.scorer = name_of(draft.text.scorer);
  if (fusion.explains)
    request.loads.push_back({.kind = Load::Kind::reason, .slot = kFusedReasonSlot});
  request.stages[0].fusion = std::make_shared<const Fusion>(std::move(fusion));
  request.branches.push_back(std::move(draft.text));
  request.branches.push_back(std::move(draft.vector));
  return {};
}

}  // namespace banyan::search
