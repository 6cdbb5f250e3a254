#include "search/schema/vector_options.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/number.h"

namespace banyan::search {
namespace {

template <class Enum>
Result<Enum> parse_choice(Arguments& arguments, Bytes option, std::span<const Bytes> names) {
  for (std::size_t i = 0; i < names.size(); ++i)
    if (arguments.take(names[i])) return static_cast<Enum>(i);
  return fail(fmt::format("{} needs one of {}", option, fmt::join(names, ", ")));
}

Result<std::uint32_t> parse_count(Arguments& arguments, std::int64_t least, std::int64_t most) {
  TRY(const std::int64_t count, arguments.integer(least, most));
  return static_cast<std::uint32_t>(count);
}

Result<> parse_graph_option(VectorOptions& options, Arguments& arguments) {
  if (options.is_flat()) return arguments.unknown();
  if (arguments.take("M")) {
    TRY(options.graph.links, parse_count(arguments, 2, vectors::kLinksMax));
  } else if (arguments.take("EF_CONSTRUCTION")) {
    TRY(options.graph.build_width, parse_count(arguments, 1, 4096));
  } else if (arguments.take("EF_RUNTIME")) {
    TRY(options.extra_width, parse_count(arguments, 1, kWidthMax));
  } else if (arguments.take("EPSILON")) {
    TRY(options.epsilon, arguments.real(0, 1e9));
  } else if (arguments.take_any(
                 {"COMPRESSION", "TRAINING_THRESHOLD"})) {  // these only save memory in Redis
    TRY_DO(arguments.text());
  } else if (arguments.take("RERANK")) {
    return fail("RERANK applies only to the disk-based indexes of Redis");
  } else {
    return arguments.unknown();
  }
  return {};
}

// SVS-VAMANA is another name for the same graph, whose lowest level has twice M links.
Result<> parse_vamana_option(VectorOptions& options, Arguments& arguments) {
  if (arguments.take("GRAPH_MAX_DEGREE")) {
    TRY(const std::uint32_t degree, parse_count(arguments, 1, kWidthMax));
    options.graph.links = std::clamp<std::uint32_t>(degree / 2, 2, vectors::kLinksMax);
  } else if (arguments.take("CONSTRUCTION_WINDOW_SIZE")) {
    TRY(const std::uint32_t width, parse_count(arguments, 1, kWidthMax));
    options.graph.build_width = std::min(width, 4096U);
  } else if (arguments.take("SEARCH_WINDOW_SIZE")) {
    TRY(options.extra_width, parse_count(arguments, 1, kWidthMax));
  } else if (arguments.take("COMPRESSION")) {  // every graph has codes of eight bits
    constexpr Bytes kNames[] = {"LVQ8", "LVQ4", "LVQ4x4", "LVQ4x8", "LeanVec4x8", "LeanVec8x8"};
    TRY_DO(parse_choice<std::size_t>(arguments, "COMPRESSION", kNames));
  } else if (arguments.take_any({"TRAINING_THRESHOLD", "REDUCE"})) {
    TRY_DO(arguments.integer(0, INT64_MAX));
  } else {
    return parse_graph_option(options, arguments);
  }
  return {};
}

}  // namespace

Result<VectorOptions> parse_vector_options(Arguments& arguments) {
  const std::optional<Bytes> algorithm = arguments.take_any({"FLAT", "HNSW", "SVS-VAMANA"});
  if (!algorithm) return fail("VECTOR needs FLAT, HNSW or SVS-VAMANA");
  VectorOptions options;
  if (algorithm != "FLAT") options.graph = {.links = 16, .build_width = 200};
  TRY(const std::span<const Bytes> words, arguments.list());
  std::optional<vectors::Element> element;
  std::optional<vectors::Metric> metric;
  std::uint32_t dimension = 0;
  for (Arguments list(words); !list.is_at_end();) {
    if (list.take("TYPE")) {
      TRY(element, parse_choice<vectors::Element>(list, "TYPE", vectors::kElementNames));
    } else if (list.take("DISTANCE_METRIC")) {
      TRY(metric, parse_choice<vectors::Metric>(list, "DISTANCE_METRIC", vectors::kMetricNames));
    } else if (list.take("DIM")) {
      TRY(dimension, parse_count(list, 1, vectors::kDimensionMax));
    } else if (list.take_any({"INITIAL_CAP", "BLOCK_SIZE"})) {  // memory is taken as it is needed
      TRY_DO(list.integer(0, INT64_MAX));
    } else {
      TRY_DO(algorithm == "SVS-VAMANA" ? parse_vamana_option(options, list)
                                       : parse_graph_option(options, list));
    }
  }
  if (!element || !metric || dimension == 0)
    return fail(fmt::format("{} needs TYPE, DIM and DISTANCE_METRIC", *algorithm));
  const auto names = [&](Bytes option) {
    return std::ranges::any_of(words,
                               [&](Bytes word) { return equals_ignoring_case(word, option); });
  };
  if (names("TRAINING_THRESHOLD") && !names("COMPRESSION"))
    return fail("TRAINING_THRESHOLD needs COMPRESSION");
  options.graph.space = {*element, *metric, dimension};
  return options;
}

Words VectorOptions::words() const {
  const vectors::Space& space = graph.space;
  Words out{"TYPE", std::string(vectors::kElementNames[std::to_underlying(space.element)])};
  out.insert(out.end(), {"DIM", std::to_string(space.dimension), "DISTANCE_METRIC"});
  out.emplace_back(vectors::kMetricNames[std::to_underlying(space.metric)]);
  if (!is_flat())
    out.insert(out.end(), {"M", std::to_string(graph.links), "EF_CONSTRUCTION",
                           std::to_string(graph.build_width), "EF_RUNTIME",
                           std::to_string(extra_width), "EPSILON", format_double(epsilon)});
  out.insert(out.begin(), {is_flat() ? "FLAT" : "HNSW", std::to_string(out.size())});
  return out;
}

}  // namespace banyan::search
