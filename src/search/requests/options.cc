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

Result<> parse_scorer(Request& request, Arguments& arguments) {
  request.lacking_scorer = arguments
                               .take_any({"TFIDF", "TFIDF.DOCNORM", "BM25", "BM25STD.NORM",
                                          "BM25STD.TANH", "DISMAX", "DOCSCORE", "HAMMING"})
                               .value_or("");
  if (!request.lacking_scorer.empty()) return {};
  TRY(const Bytes name, arguments.text());
  if (!equals_ignoring_case(name, "BM25STD")) return unsupported(fmt::format("SCORER {}", name));
  return {};
}

}  // namespace

Result<> parse_shared_option(Request& request, Arguments& arguments) {
  QueryOptions& options = request.options;
  if (arguments.take("DIALECT")) {
    TRY(const std::int64_t dialect, arguments.integer(1, 4));
    if (dialect > 2) return unsupported(fmt::format("DIALECT {}", dialect));
    options.dialect = static_cast<unsigned>(dialect);
  } else if (arguments.take("PARAMS")) {
    return parse_parameters(options, arguments);
  } else if (arguments.take("VERBATIM")) {
    options.is_verbatim = true;
  } else if (arguments.take("NOSTOPWORDS")) {
    options.keeps_stop_words = true;
  } else if (arguments.take("INORDER")) {
    options.is_in_order = true;
  } else if (arguments.take("SLOP")) {
    TRY(const std::int64_t slop, arguments.integer(-1, INT32_MAX));
    if (slop >= 0) options.slop = static_cast<std::uint32_t>(slop);
  } else if (arguments.take("LANGUAGE")) {
    TRY(const Bytes name, arguments.text());
    TRY(options.language, parse_language(name));
  } else if (arguments.take("TIMEOUT")) {
    TRY(const std::int64_t milliseconds, arguments.integer(0, INT32_MAX));
    request.timeout.emplace(milliseconds);
  } else if (arguments.take("SCORER")) {
    return parse_scorer(request, arguments);
  } else if (const auto lacking =
                 arguments.take_any({"HIGHLIGHT", "SUMMARIZE", "EXPANDER", "PAYLOAD", "FORMAT",
                                     "WITHPAYLOADS", "EXPLAINSCORE", "WITHSCHEMA"})) {
    return unsupported(*lacking);
  } else if (!arguments.take_any({"WITHCOUNT", "WITHOUTCOUNT"})) {  // the total is always exact
    return arguments.unknown();
  }
  return {};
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
