#include "search/requests/vector_clauses.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/number.h"
#include "search/text/lexer.h"

namespace banyan::search {
namespace {

constexpr std::size_t kDistancesMax = 64;

class VectorClauseParser {
 public:
  VectorClauseParser(Request& request, const QueryOptions& options)
      : request_(request), options_(options), lexer_(request.queries[0], 2) {}

  Result<> parse() {
    std::optional<Distance> range;  // the last one, if its attributes may still follow
    while (lexer_.peek().kind != Token::Kind::end) {
      const Token token = lexer_.take();
      if (token.kind == Token::Kind::field) {
        range = take_range(token);
      } else if (token.kind == Token::Kind::parameter && range && names_distance(token.text)) {
        if (!lexer_.take(":")) return syntax_error();
        TRY(range->name, take_value());
        request_.distances.push_back(*std::exchange(range, std::nullopt));
      } else if (token.is("=>") && lexer_.peek().is("[")) {
        TRY_DO(parse_nearest());
        request_.queries[0].resize(token.offset);
        break;
      }
    }
    return {};
  }

 private:
  static bool names_distance(Bytes word) { return equals_ignoring_case(word, "yield_distance_as"); }

  std::unexpected<Error> syntax_error() const {
    return fail_as_redis(fmt::format("Syntax error at offset {} near {}", lexer_.peek().offset,
                                     lexer_.peek().text.substr(0, 64)));
  }
  bool take_word(Bytes word) {
    if (!lexer_.peek().is_plain_word() || !equals_ignoring_case(lexer_.peek().text, word))
      return false;
    return lexer_.take(), true;
  }

  Result<std::string> take_value() {
    if (lexer_.peek().is_plain_word()) return unescaped(lexer_.take().text);
    if (lexer_.peek().kind != Token::Kind::parameter) return syntax_error();
    const Bytes name = lexer_.take().text;
    const auto found = options_.parameters.find(name);
    if (found != options_.parameters.end()) return found->second;
    return fail_as_redis(fmt::format("No such parameter `{}`", name.substr(0, 64)));
  }
  Result<std::size_t> take_count(Bytes what, std::uint64_t least) {
    TRY(const std::string text, take_value());
    const std::optional<std::uint64_t> count = parse_unsigned(text);
    if (count && *count >= least && *count <= kWidthMax) return *count;
    return fail(fmt::format("{} needs an integer from {} to {}", what, least, kWidthMax));
  }

  // The parser of the query reports a range that is malformed.
  std::optional<Distance> take_range(const Token& field) {
    if (!lexer_.take(":") || !lexer_.take("[") || !take_word("VECTOR_RANGE")) return std::nullopt;
    (void)lexer_.take();  // the radius
    return Distance{"", unescaped(field.text), std::string(lexer_.take().text)};
  }

  Result<> parse_nearest() {
    if (!lexer_.take("[") || !take_word("KNN")) return syntax_error();
    TRY(const std::size_t count, take_count("KNN", 0));
    request_.nearest = {count};
    if (lexer_.peek().kind != Token::Kind::field) return syntax_error();
    const std::string field = unescaped(lexer_.take().text);
    if (lexer_.peek().kind != Token::Kind::parameter) return syntax_error();
    request_.distances.insert(request_.distances.begin(),
                              {"__" + field + "_score", field, std::string(lexer_.take().text)});
    while (!lexer_.take("]")) {
      if (!lexer_.peek().is_plain_word()) return syntax_error();
      TRY_DO(parse_option(upper(lexer_.take().text)));
    }
    if (lexer_.take("=>")) TRY_DO(parse_attributes());
    return lexer_.peek().kind == Token::Kind::end ? Result<>() : syntax_error();
  }

  Result<> parse_attributes() {
    if (!lexer_.take("{")) return syntax_error();
    while (!lexer_.take("}")) {
      if (lexer_.peek().kind != Token::Kind::parameter) return syntax_error();
      const std::string name = upper(lexer_.take().text);
      if (!lexer_.take(":")) return syntax_error();
      TRY_DO(parse_option(name));
      if (!lexer_.take(";") && !lexer_.peek().is("}")) return syntax_error();
    }
    return {};
  }

  Result<> parse_option(const std::string& name) {
    Nearest& nearest = *request_.nearest;
    if (name == "AS" || names_distance(name)) {
      TRY(request_.distances[0].name, take_value());
    } else if (name == "EF_RUNTIME" || name == "BATCH_SIZE" || name == "SEARCH_WINDOW_SIZE") {
      TRY(const std::size_t width, take_count(name, 1));
      nearest.extra_width = std::max(width, nearest.extra_width.value_or(0));
    } else if (name == "HYBRID_POLICY") {
      TRY(const std::string policy, take_value());
      nearest.avoids_graph = equals_ignoring_case(policy, "ADHOC_BF");
      if (!nearest.avoids_graph && !equals_ignoring_case(policy, "BATCHES"))
        return fail("HYBRID_POLICY needs ADHOC_BF or BATCHES");
    } else if (name == "SHARD_K_RATIO") {
      TRY(const std::string ratio, take_value());
      return check_shard_ratio(ratio);
    } else if (name == "USE_SEARCH_HISTORY" || name == "SEARCH_BUFFER_CAPACITY") {
      TRY_DO(take_value());  // these only tune the walk of SVS-VAMANA
    } else {
      return unsupported(fmt::format("{} in KNN", name.substr(0, 64)));
    }
    return {};
  }

  Request& request_;
  const QueryOptions& options_;
  Lexer lexer_;
};

}  // namespace

Result<> check_shard_ratio(Bytes text) {
  if (const double ratio = parse_double(text).value_or(0); ratio > 0 && ratio <= 1) return {};
  return fail_with_code("PARSE_ARGS",
                        "Invalid shard k ratio value: it must be above 0 and at most 1");
}

Result<> parse_vector_clauses(Request& request, const QueryOptions& options,
                              const Definition* definition) {
  TRY_DO(VectorClauseParser(request, options).parse());
  if (request.distances.size() > kDistancesMax)
    return fail(fmt::format("a query may name at most {} distances", kDistancesMax));
  for (const Distance& each : request.distances) {
    const Bytes name = Bytes(each.name).substr(0, 128);
    if (definition != nullptr && definition->find(each.name) != nullptr)
      return fail_as_redis(fmt::format("Property `{}` already exists in schema", name));
    if (std::ranges::count(request.distances, each.name, &Distance::name) > 1)
      return fail_as_redis(fmt::format("Property `{}` specified more than once", name));
  }
  return {};
}

}  // namespace banyan::search
